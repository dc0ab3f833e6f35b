/** Reads the code of a Markdown file: fenced blocks, indented blocks and spans. */
import { parser } from '@lezer/markdown'

export interface CodeBlock {
  /** The first word after the fence, in lower case. Empty: it has none. */
  readonly language: string
  /** Without the indentation of lists and the marks of quotations. */
  readonly code: string
}

export function codeBlocksIn(markdown: string): readonly CodeBlock[] {
  const blocks: CodeBlock[] = []
  parser.parse(markdown).iterate({
    enter({ name, node }) {
      const textOf = (type: string): string =>
        node
          .getChildren(type)
          .map(({ from, to }) => markdown.slice(from, to))
          .join('')
      if (name === 'InlineCode')
        blocks.push({ language: '', code: markdown.slice(node.firstChild!.to, node.lastChild!.from) })
      else if (name === 'FencedCode' || name === 'CodeBlock')
        blocks.push({ language: textOf('CodeInfo').split(' ')[0]!.toLowerCase(), code: textOf('CodeText') })
    },
  })
  return blocks
}
