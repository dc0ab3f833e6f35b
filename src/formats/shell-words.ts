/**
 * Splits a command into words by the quoting rules of a POSIX shell. It expands nothing. shlex keeps the backslash of
 * `sh -c "echo \$HOME"`, refuses a comment such as `# don't`, and cannot stop at an operator in a script.
 */

/**
 * @param delimiters signs that end the word outside quotes, as white space does
 * @returns the word that begins at `from`, which is undefined if there is none, and the offset after it
 */
export function shellWordAt(text: string, from: number, delimiters = '') {
  let word: string | undefined
  let quote: string | undefined
  let at = from
  for (; at < text.length; at++) {
    const sign = text[at]!
    const next = text[at + 1] ?? ''
    if (sign === '\\' && quote !== "'" && (quote === undefined || '"\\$`\n'.includes(next))) {
      if (next !== '\n') word = (word ?? '') + next
      at++
    } else if (sign === quote) quote = undefined
    else if (quote === undefined && (sign === '"' || sign === "'")) [quote, word] = [sign, word ?? '']
    else if (quote === undefined && (sign.trim() === '' || delimiters.includes(sign))) break
    else word = (word ?? '') + sign
  }
  return { word, end: at }
}

/** It knows no operators, as Docker Compose knows none in `command`. */
export function shellWords(line: string): readonly string[] {
  const words: string[] = []
  for (let at = 0; at < line.length;) {
    const { word, end } = shellWordAt(line, at)
    if (word !== undefined) words.push(word)
    at = end + 1
  }
  return words
}
