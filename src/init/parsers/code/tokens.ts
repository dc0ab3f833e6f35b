/**
 * Splits code with the comments and strings of Java's family into tokens, for languages of which we have no grammar.
 */

export interface CodeToken {
  readonly is: 'comment' | 'string' | 'number' | 'word' | 'sign'
  readonly text: string
  readonly at: number
  readonly startsLine: boolean
}

const KINDS = ['comment', 'string', 'number', 'word', 'sign'] as const
const TOKEN =
  /(\/\/.*|\/\*[^]*?\*\/)|("""[^]*?"""|"(?:[^"\\\n$]|\\.|\$\{[^{}\n]*\}|\$(?!\{))*"|'(?:[^'\\\n]|\\.)*')|(\d\w*(?:\.\d\w*)?)|([\p{L}_$][\p{L}\d_$]*|`[^`\n]+`)|(\?[.:]|::|->|[=!]==?|!!|&&|\|\||\S)/gu

export function tokensOf(code: string): readonly CodeToken[] {
  let end = 0
  return [...code.matchAll(TOKEN)].map(({ 0: text, index: at, ...groups }) => {
    const is = KINDS.find((_, index) => groups[index + 1] !== undefined)!
    const startsLine = end === 0 || code.slice(end, at).includes('\n')
    end = at + text.length
    return { is, text, at, startsLine }
  })
}
