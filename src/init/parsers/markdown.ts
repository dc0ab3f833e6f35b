/**
 * Extracts the fenced blocks, indented blocks and inline code of a Markdown file, in which `trial init` looks for SQL
 * and example records.
 */
import type { SyntaxNode } from '@lezer/common'
import { parser } from '@lezer/markdown'

export interface CodeBlock {
  /** The first word after the fence, in lower case, or an empty string if there is none. */
  readonly language: string
  /** The code, without the indentation of lists and the `>` of block quotes. */
  readonly code: string
}

/** Returns the paragraph that directly follows an indented block, since authors often indent only the first lines. */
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
