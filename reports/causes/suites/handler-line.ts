/** Finds the line of a consumer's handler. The trace has only the line of the call that has started the consumer. */
import { placeOf } from '../../page/code-frame.ts'

/** The options of kafkajs's `consumer.run` that take a handler. */
const HANDLER = /\beach(?:Message|Batch)\b/

/** Returns `source` itself unless a handler stands within the parentheses of the call on that line. */
export function handlerLine(source: string, textOf: ((file: string) => string | undefined) | undefined): string {
  const { file, line } = placeOf(source)
  const lines = textOf?.(file)?.split('\n') ?? []
  let depth = 0
  for (const [at, text] of lines.slice(line - 1).entries()) {
    if (HANDLER.test(text)) return `${file}:${line + at}`
    depth += text.split('(').length - text.split(')').length
    if (depth <= 0) break
  }
  return source
}
