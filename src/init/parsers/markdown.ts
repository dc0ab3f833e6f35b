/** Reads the code of a Markdown file: fenced blocks, indented blocks and spans. */
import type { SyntaxNode } from '@lezer/common'
import { parser } from '@lezer/markdown'

export interface CodeBlock {
  /** The first word after the fence, in lower case. Empty: it has none. */
  readonly language: string
  /** Without the indentation of lists and the marks of quotations. */
  readonly code: string
}

/** Authors often indent only the first lines of a block. The others are a paragraph without an empty line before it. */
function restOf({ name, to, nextSibling: next }: SyntaxNode, markdown: string): string {
  const isContinued =
    name === 'CodeBlock' && next?.name === 'Paragraph' && markdown.slice(to, next.from).split('\n').length === 2
  return isContinued ? markdown.slice(to, next.to) : ''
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
        blocks.push({
          language: textOf('CodeInfo').split(' ')[0]!.toLowerCase(),
          code: textOf('CodeText') + restOf(node, markdown),
        })
    },
  })
  return blocks
}
