/**
 * Finds the topics to which a program subscribes, from the calls and annotations in its source code. `trial init` puts
 * them into its first draft config to save a run, and that draft's run shows whether they are right.
 */
import { ProgramCode } from '../parsers/code/program-code.ts'
import { calleeOf, dottedName, type Expression } from '../parsers/code/syntax.ts'
import { propertyAt } from '../../formats/placeholders.ts'
import type { FoundCommand } from './found-command.ts'
import { type Property, resolved, settingsOf, variableOf } from './settings.ts'
import { variableReadBy } from './source-settings.ts'

/** For each subscribing call or annotation, lists the names and positions of the arguments that hold topics. */
const SUBSCRIPTIONS: Readonly<Record<string, readonly (string | number)[]>> = {
  KafkaListener: ['topics'],
  subscribe: ['topics', 0],
  Subscribe: [0],
  SubscribeTopics: [0],
  KafkaConsumer: [0, 1, 2, 3],
  AIOKafkaConsumer: [0, 1, 2, 3],
  subscriber: [0, 1, 2, 3],
  agent: ['channel', 0],
  stream: [0],
  ConsumeTopics: [0, 1, 2, 3],
  ConsumePartition: [0],
  Consume: [1],
  ReaderConfig: ['Topic', 'GroupTopics'],
}
const LIST_MAKERS = ['of', 'asList', 'singleton', 'singletonList', 'listOf', 'setOf', 'arrayOf']
const MAX_STEPS = 4

/** Returns the arguments of a call that name topics. */
function subscribedBy(call: Expression): readonly Expression[] {
  const name = calleeOf(call)
  // Only in Python does the constructor take topics.
  if (name === 'KafkaConsumer' && !call.source.path.endsWith('.py')) return []
  if (!Object.hasOwn(SUBSCRIPTIONS, name) || (name === 'stream' && !dottedName(call).toLowerCase().includes('builder')))
    return []
  return SUBSCRIPTIONS[name]!.flatMap(key => (typeof key === 'string' ? call.named.get(key) : call.items[key]) ?? [])
}

/**
 * Returns the topics of one subscription.
 * @param variable looks up the value of a variable or flag
 */
export function topicsOf(
  code: ProgramCode,
  call: Expression,
  properties: readonly Property[],
  variable: (name: string) => string | undefined = () => undefined,
): readonly string[] {
  const texts = (expression: Expression, steps: number): readonly string[] => {
    const { is, text, of, items, named } = expression
    const each = (all: readonly (Expression | undefined)[]) =>
      steps > MAX_STEPS ? [] : all.flatMap(one => (one ? texts(one, steps + 1) : []))
    const read = variableReadBy(code, expression)
    const constant = read === undefined ? code.constantOf(expression) : (variable(read.name) ?? read.fallback)
    if (constant !== undefined) return [constant]
    if (is === 'object') return each([named.get('topic'), named.get('topics')])
    if (is === 'operation') return text === '+' ? [] : each(items).slice(0, 1)
    if (is === 'list' || LIST_MAKERS.includes(calleeOf(expression))) return each(items)
    if (is === 'call' && of!.text.toLowerCase() === 'split') return each([of!.text === 'split' ? of!.of : items[0]])
    // Faust's agents take `app.topic('orders')`.
    if (is === 'call' && calleeOf(expression) === 'topic') return each(items)
    // A call may read a property, as in `settings.getProperty("orders.topic")`.
    if (is === 'call') return [propertyAt(properties, code.constantOf(items[0]) ?? '')?.value ?? []].flat()
    if (is !== 'name' && is !== 'member') return []
    const given = variable(variableOf(text))
    return given === undefined ? each(code.valuesOf(expression).slice(0, 1)) : [given]
  }
  // Quarkus names a channel, which is also the topic unless a property says otherwise.
  const channel = calleeOf(call) === 'Incoming' ? code.constantOf(call.items[0]) : undefined
  const setting = (key: string) => propertyAt(properties, `mp.messaging.incoming.${channel}.${key}`)?.value
  const ofChannel =
    channel === undefined ? [] : [setting('topics') ?? setting('topic') ?? (setting('connector') ? channel : '')]
  return [...ofChannel, ...subscribedBy(call).flatMap(argument => texts(argument, 0))]
    .flatMap(text => resolved(text, properties).split(','))
    .map(topic => topic.trim())
    .filter(topic => /^[\w.-]+$/.test(topic))
}

export function subscribedTopics(
  found: FoundCommand,
  properties: readonly Property[],
  env: Readonly<Record<string, string>>,
): readonly string[] {
  const code = new ProgramCode(found.project, found.files)
  const settings = settingsOf(found, properties)
  const variable = (name: string): string | undefined =>
    env[name] ?? (settings.find(one => one.name === name)?.fallback || undefined)
  return [...new Set(code.calls.flatMap(call => topicsOf(code, call, properties, variable)))]
}
