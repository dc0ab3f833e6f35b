/**
 * Redirects a module's uses of `Error.stackTraceLimit` and `Error.prepareStackTrace` to the accessors of stacks.ts. A
 * service shares `Error` with the harness, and V8 ignores a limit that is not a plain property.
 */
import { OWN_SETTINGS } from '../stacks.ts'
import { eachChild, Edits, nameOf, type Node, parseLeniently } from './module-syntax.ts'

const MENTIONED = /\bError\s*\??\.\s*(?:stackTraceLimit|prepareStackTrace)\b/

/** The result has the same length, so positions in it stay valid. */
export function withOwnStackSettings(script: string): string {
  if (!MENTIONED.test(script)) return script
  const edits = new Edits(script)
  const visit = (node: Node): void => {
    if (node.type === 'MemberExpression' && !node.computed) {
      const { object, property } = node
      const owner = object.type === 'MemberExpression' ? object.property : object
      const own = nameOf(owner) === 'Error' ? OWN_SETTINGS.get(nameOf(property)) : undefined
      if (own !== undefined) edits.replace(property.start, property.end, own)
    }
    eachChild(node, visit)
  }
  visit(parseLeniently('module.js', script, { sourceType: 'script' }))
  return edits.applied().text
}
