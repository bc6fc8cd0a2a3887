/** Matches a number with its unit. */
const QUANTITY = /(\d[\d,.]* (?:[µm]?s|min|h|[kKMG]?B|bytes?|%)(?![\p{L}\d]))/u;

/** Renders text that never wraps between a number and its unit. */
export function Prose({ text }: { text: string }) {
  return text.split(QUANTITY).map((part, index) =>
    index % 2 === 0 ? (
      part
    ) : (
      <span key={index} class="quantity">
        {part}
      </span>
    ),
  );
}
