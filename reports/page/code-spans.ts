/** Splits a sentence at the backticks around code, so that the parts with odd indices are code. */
export const codeSpans = (text: string): string[] => text.split(/(?<![^\s(])`([^`]+)`(?=[.,:;)]*(?:\s|$))/)
