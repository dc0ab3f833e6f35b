/** Finds the parts of a text that stay on one line. Each function splits a text so that they have the odd indices. */

/** Names such as `orders-0`. Only sentences keep them whole, because a narrow cell has no room for a long one. */
export const splitAtNames = (text: string): string[] => text.split(/((?<![\w-])[A-Za-z_][\w.]*-\d+\b)/)

/**
 * Numbers with their units, such as `36 s`. All text of a page has them in the element `no-break`. A no-break space
 * would be copied with the text, and a search for the usual space would miss it.
 */
export const splitAtAmounts = (text: string): string[] =>
  text.split(/(\b\d+(?:[.,]\d+)? (?:[mµ]?s|min|h|(?:second|minute|hour|day|byte)s?|[kKMG]i?B|%)(?!\.?\w))/)
