import { repeatRequest } from './repeat-request.ts';

export default repeatRequest({ type: 'claim', node: 'n0' });
