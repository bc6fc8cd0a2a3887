import { repeatRequest } from './repeat-request.ts';

export default repeatRequest({ type: 'turn', flag: 'dark-mode', on: true });
