/** Shortens a text for output. The ellipsis tells `masked` that the text may end within a secret. */
export const shortened = (text: string, maxLength: number): string =>
  text.length > maxLength ? `${text.slice(0, maxLength)}…` : text
