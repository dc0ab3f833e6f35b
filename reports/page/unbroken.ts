/** Splits a text so that the parts with odd indices stay on one line: names such as `orders-0`, and `36 s`. */
export const unbrokenParts = (text: string): string[] =>
  text.split(/((?<![\w-])[A-Za-z_][\w.]*-\d+\b|\b\d[\d.,]* (?:[mµ]?s|min|h|[kKMG]i?B|%)(?!\w))/)
