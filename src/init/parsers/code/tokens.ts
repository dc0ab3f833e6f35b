/**
 * Splits code that has Java-style comments and strings into tokens. `trial init` uses this where it has no grammar, as
 * for Kotlin, Gradle builds, Prisma schemas and fragments of JSON.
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
