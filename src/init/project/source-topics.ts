/**
 * Finds the strings that a program's source code uses as topic names, for topics that a run of `trial init` does not
 * show.
 */
import { wordsIn } from '../../base/text/identifier-words.ts'
import { variableReadBy } from '../command/source-settings.ts'
import { PRODUCER_API } from './kafka-clients.ts'
import { functionAround, type ProgramCode } from '../parsers/code/program-code.ts'
import { calleeOf, type Expression, isOperation, partsOf } from '../parsers/code/syntax.ts'
import { resolved } from '../../formats/placeholders.ts'

/** The calls of Kafka's clients whose first argument is a topic. Emitters and sockets have such methods too. */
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
  const byName = [
    ...[...code.variables.filter(({ name }) => namesTopic(name)), ...members].flatMap(({ value }) => value ?? []),
    ...code.expressions.flatMap(({ named }) => [...named].flatMap(([name, value]) => (namesTopic(name) ? value : []))),
    ...code.expressions.filter(one => namesTopic(variableReadBy(code, one)?.name ?? '')),
  ]
  const calls = code.callsOf(...SENDING)
  const direct = [...byName, ...calls.filter(call => isOfKafka(code, call)).flatMap(topicArgument)]
  // The program's own function sends to Kafka if it uses its first parameter as a topic.
  const wrappers = code.functions.filter(one => {
    const name = SENDING.includes(one.name) ? one.parameters[0]?.name : undefined
    if (name === undefined) return false
    return namesTopic(name) || direct.some(topic => topic.text === name && functionAround(topic) === one)
  })
  return [
    ...direct,
    ...calls.filter(call => wrappers.some(({ name }) => name === calleeOf(call))).flatMap(topicArgument),
  ]
}

const topicArgument = ({ items: [first] }: Expression) => (first && first.is !== 'object' ? [first] : [])

/** Follows the receiver of a call through its declarations, and tells whether it leads to a Kafka client. */
function isOfKafka(code: ProgramCode, call: Expression): boolean {
  const reached = new Set([call])
  for (const { is, text, of, source } of reached) {
    if (of !== undefined) reached.add(of)
    if (is !== 'name' && is !== 'member') continue
    const own = source.variables.filter(({ name }) => name === text)
    const declared = own.length > 0 ? own : code.variables.filter(({ name }) => name === text)
    const names = declared.flatMap(({ type, annotations = [] }) => [
      type?.name ?? '',
      ...annotations.flatMap(partsOf).map(part => part.text),
    ])
    if ([text, ...names].some(name => PRODUCER_API.test(name))) return true
    for (const { value } of declared) if (value !== undefined) reached.add(value)
  }
  return false
}

/** Returns the strings that an expression may evaluate to. */
function textsOf(code: ProgramCode, expression: Expression, depth = 0): readonly string[] {
  const { is, items, named } = expression
  const text = variableReadBy(code, expression)?.fallback ?? code.constantOf(expression)
  if (text !== undefined) return [resolved(text, [])]
  const hasChoices = is === 'list' || is === 'object' || (is === 'operation' && !isOperation(expression, '+'))
  // The second item of a conditional expression is its test.
  const choices = isOperation(expression, 'if') ? items.toSpliced(1, 1) : items
  const inner = hasChoices ? [...choices, ...named.values()] : code.valuesOf(expression)
  return depth > MAX_DEPTH ? [] : inner.flatMap(one => textsOf(code, one, depth + 1))
}
