import type Schema from 'typebox/schema';
import { groupBy } from '../utils/group-by.ts';
import { ExactNumber } from '../../node/wire/json/exact-json.ts';
import { getByJsonPointer } from '../../node/wire/json/json-value.ts';
import { quote } from '../../node/wire/quote.ts';

type SchemaError = ReturnType<Schema.Validator['Errors']>[1][number];

/**
 * Describes the most relevant validation error in a value: its path, what was expected, and what
 * was found.
 */
export function describeSchemaViolation(validator: Schema.Validator, value: unknown): string {
  const [, errors] = validator.Errors(value);
  if (errors.length === 0) return 'the value is invalid';
  const { place, expected } = findMostRelevantError(errors);
  const found = getByJsonPointer(value, place);
  // A double can't represent larger integers exactly, so the harness can't check them.
  const isTooLarge = found instanceof ExactNumber && !found.text.includes('.');
  return `${place || 'the value'} ${isTooLarge ? 'must be within ±2^53' : expected}, found ${quote(found)}`;
}

interface Violation {
  place: string;
  expected: string;
}

/**
 * Returns the first error. For a union, returns the error from the branch that most closely matches
 * the value.
 */
function findMostRelevantError(errors: readonly SchemaError[]): Violation {
  const first = errors[0] as SchemaError;
  const isWithin = ({ schemaPath, instancePath }: SchemaError, union: SchemaError) =>
    schemaPath.startsWith(`${union.schemaPath}/anyOf/`) &&
    instancePath.startsWith(union.instancePath);
  const unions = errors.filter(({ keyword }) => keyword === 'anyOf');
  const union = unions.findLast((candidate) => isWithin(first, candidate));
  if (!union) return { place: first.instancePath, expected: describeExpectation(first) };

  const branches = groupBy(
    errors.filter((candidate) => isWithin(candidate, union)),
    ({ schemaPath }) => schemaPath.slice(`${union.schemaPath}/anyOf/`.length).split('/')[0],
  );
  // A branch whose constants match is probably the intended one.
  const matchesConstants = (branch: SchemaError[]) =>
    !branch.some(
      ({ keyword, schemaPath }) =>
        keyword === 'const' && !schemaPath.slice(union.schemaPath.length + 1).includes('/anyOf/'),
    );
  const candidates = [...branches.values()].filter(matchesConstants);
  if (candidates.length === 0) {
    const constants = errors.filter(
      (error) => error.keyword === 'const' && error.instancePath === first.instancePath,
    );
    const allowed = constants.map(({ params }) =>
      quote((params as { allowedValue: unknown }).allowedValue),
    );
    return { place: first.instancePath, expected: `must be ${[...new Set(allowed)].join(' or ')}` };
  }
  const getErrorDepth = (branch: SchemaError[]) =>
    Math.max(...branch.map(({ instancePath }) => instancePath.split('/').length));
  return findMostRelevantError(
    candidates.toSorted((a, b) => getErrorDepth(b) - getErrorDepth(a))[0] as SchemaError[],
  );
}

function describeExpectation({ keyword, message, params }: SchemaError): string {
  if (keyword === 'boolean') return 'is not allowed'; // The schema is `false`.
  if (keyword !== 'const') return message;
  return `must be ${quote((params as { allowedValue: unknown }).allowedValue)}`;
}
