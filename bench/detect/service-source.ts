/** Finds the lines of a mistake in the source of a service, and rewords its error messages. */
import type { Node } from 'oxc-parser'
import { around, Source } from '../../scripts/mutate/syntax.ts'

/** The first and the last line of the innermost statement that has `mistake`. */
export function linesOf(mistake: string, file: string, text: string): readonly [number, number] {
  const at = text.indexOf(mistake)
  if (at < 0 || text.includes(mistake, at + 1)) throw new Error(`${file} must have '${mistake}' exactly once`)
  const source = new Source(file, text)
  const { start, end } = source.nodes.findLast(
    node => /(Statement|Declaration)$/.test(node.type) && node.start <= at && at + mistake.length <= node.end,
  )!
  return [source.lineAt(start), source.lineAt(end)]
}

/** Every reworded message begins with this. */
export const OTHER_WORDS = 'connector timeout'

/**
 * Most messages come from libraries, which the service logs or throws again, so they are reworded when it runs.
 * A word with a digit may be an id, and stays. An error keeps its class, its fields and the frames of its stack.
 */
const REWORD = `
function withOtherWords(value) {
  if (value instanceof Error) {
    const { message, stack = '' } = value
    value.message = withOtherWords(message)
    value.stack = stack.replace(message, () => value.message)
  }
  if (typeof value !== 'string' || value.startsWith('${OTHER_WORDS}')) return value
  return ['${OTHER_WORDS} in the socket pool', ...value.split(/\\s+/).filter(word => /\\d/.test(word))].join(' ')
}
`

function messagesOf(node: Node, source: Source): readonly Node[] {
  if (node.type === 'ThrowStatement') return [node.argument]
  const isLogCall = node.type === 'CallExpression' && source.textOf(node.callee).startsWith('console.')
  return isLogCall ? node.arguments.filter(({ type }) => type !== 'SpreadElement') : []
}

/** Gives all that the code throws or logs other words. Each statement stays on its line. */
export function reworded(file: string, text: string): string {
  const source = new Source(file, text)
  const messages = source.nodes.flatMap(node => messagesOf(node, source))
  return source.edited(messages.flatMap(node => around(node, ' withOtherWords(', ')'))) + REWORD
}
