/** Drawn once, as that takes a tenth of the time of an event. (Pages that did not come by HTTPS have no `crypto.randomUUID`.) */
let own: string | undefined;
let count = 0;

export function uniqueId(): string {
  own ??= Array.from(crypto.getRandomValues(new Uint32Array(4)), (number) =>
    number.toString(16).padStart(8, '0'),
  ).join('');
  return `${(count++).toString(36)}${own}`; // nodes keep ids in order: what differs first is compared fastest
}
