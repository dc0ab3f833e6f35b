/** Splits a command into words by the quoting rules of a POSIX shell. It expands nothing and knows no operators. */

export function shellWords(line: string): readonly string[] {
  const words: string[] = []
  let word: string | undefined
  let quote: string | undefined
  for (let at = 0; at < line.length; at++) {
    const [sign, next = ''] = [line[at]!, line[at + 1]]
    if (sign === '\\' && quote !== "'" && (quote === undefined || '"\\$`\n'.includes(next))) {
      if (next !== '\n') word = (word ?? '') + next
      at++
    } else if (sign === quote) quote = undefined
    else if (quote === undefined && (sign === '"' || sign === "'")) [quote, word] = [sign, word ?? '']
    else if (quote !== undefined || sign.trim() !== '') word = (word ?? '') + sign
    else if (word !== undefined) {
      words.push(word)
      word = undefined
    }
  }
  return word === undefined ? words : [...words, word]
}
