/**
 * Finds the strings that a program's source code uses as topic names, for topics that a run of `trial init` does not
 * show.
 */
import { wordsIn } from './command/names.ts'
import { variableReadBy } from './command/source-settings.ts'
import type { ProgramCode } from './parsers/code/program-code.ts'
import { type Expression, isOperation } from './parsers/code/syntax.ts'
import { resolved } from '../formats/placeholders.ts'

/** The calls of Kafka's clients whose first argument is a topic. */
const SENDING = ['send', 'send_and_wait', 'produce', 'publish', 'emit', 'to', 'ProducerRecord', 'TopicPartition']
const MAX_DEPTH = 4

export const namesTopic = (name: string): boolean => wordsIn(name).some(word => word === 'topic' || word === 'topics')

export const topicsIn = (code: ProgramCode): readonly string[] => [
  ...new Set(topicExpressions(code).flatMap(one => textsOf(code, one))),
]

function topicExpressions(code: ProgramCode): readonly Expression[] {
  const members = code.types.flatMap(({ name, fields, constants }) =>
    namesTopic(name) ? (constants ?? fields ?? []) : [],
  )
  return [
    ...[...code.variables.filter(({ name }) => namesTopic(name)), ...members].flatMap(({ value }) => value ?? []),
    ...code.expressions.flatMap(({ named }) => [...named].flatMap(([name, value]) => (namesTopic(name) ? value : []))),
    ...code.expressions.filter(one => namesTopic(variableReadBy(code, one)?.name ?? '')),
    ...code.callsOf(...SENDING).flatMap(({ items: [first] }) => (first && first.is !== 'object' ? first : [])),
  ]
}

/** Returns the strings that an expression may evaluate to. */
function textsOf(code: ProgramCode, expression: Expression, depth = 0): readonly string[] {
  const { is, items, named } = expression
  const text = variableReadBy(code, expression)?.fallback ?? code.constantOf(expression)
  if (text !== undefined) return [resolved(text, [])]
  const hasChoices = is === 'list' || is === 'object' || (is === 'operation' && !isOperation(expression, '+'))
  const inner = hasChoices ? [...items, ...named.values()] : code.valuesOf(expression)
  return depth > MAX_DEPTH ? [] : inner.flatMap(one => textsOf(code, one, depth + 1))
}
