import { asyncFeatures } from './async-features.ts';
import { chartFeatures } from './chart-features.ts';
import { valueFeatures } from './value-features.ts';

export const features = { ...chartFeatures, ...valueFeatures, ...asyncFeatures };
