/** Labels for obscure finding types. The types can't change, because programs match them. */
export const FINDING_LABELS: ReadonlyMap<string, string> = new Map([
  ['apart', 'no replication'],
  ['broken rule', 'node failure'],
  ['hidden', 'not replicated'],
  ['left out', 'skipped keys'],
  ['mute', 'failed final read'],
  ['no answer', 'RPC timeout'],
  ['no question', 'unmatched reply'],
  ['not heard', 'invalid message'],
  ['old copy', 'stale cache'],
  ['old value', 'stale read'],
  ['refused cas', 'ignored cas error'],
  ['silent', 'unresponsive'],
  ['unfilled', 'empty reads'],
  ['unserved', 'no reply'],
]);

/** Returns the name that the terminal and the report show for a finding type. */
export const getFindingLabel = (type: string): string => FINDING_LABELS.get(type) ?? type;
