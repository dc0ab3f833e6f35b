/** Finds the topics that a service reads and writes, and its consumer groups, in the code that calls a Kafka client. */
import { type Code, placeOf, type Sources } from './sources.ts'
import type { Place } from './project.ts'
import { calledName, isCall, isMember, memberName, nameOf, part, parts, type SyntaxNode, valueAt } from './syntax.ts'
import type { KnownText, Values } from './values.ts'

export interface FoundTopic extends KnownText {
  /** Absent: it is from the requests of the running service. */
  readonly place?: Place
}

export interface Traffic {
  readonly reads: readonly FoundTopic[]
  readonly writes: readonly FoundTopic[]
  readonly groups: readonly FoundTopic[]
  /** Calls with a topic that is known only at run time. */
  readonly unknown: readonly Place[]
}

const READS = /^(?:subscribe|consume|subscribeToTopic)$/
const WRITES = /^(?:send|sendBatch|produce|publish|emit)$/
const PATTERNS = /^(?:EventPattern|MessagePattern|KafkaListener|SubscribeTo)$/

export function findTraffic(sources: Sources, values: Values, files: readonly string[]): Traffic {
  const reads: FoundTopic[] = []
  const writes: FoundTopic[] = []
  const groups: FoundTopic[] = []
  const unknown: Place[] = []
  const take = (into: FoundTopic[], code: Code): void => {
    const isWanted = ({ text, variable = '' }: KnownText): boolean =>
      isTopicName(text) && (into === groups || ![variable, nameIn(code.node)].some(isNameOfGroup))
    const texts = values.texts(code).filter(isWanted)
    if (texts.length === 0 && into !== groups) unknown.push(placeOf(code))
    for (const known of texts) {
      if (!into.some(({ text }) => text === known.text)) into.push({ ...known, place: placeOf(code) })
    }
  }
  for (const file of files) {
    for (const node of sources.tree(file)?.nodes ?? []) {
      if (isCall(node)) {
        for (const topic of topicsRead(node)) take(reads, { file, node: topic })
        for (const topic of topicsWritten({ file, node }, values, sources.project.text(file) ?? '')) take(writes, topic)
      }
      const group = node.type === 'ObjectProperty' && nameOf(part(node, 'key')) === 'groupId' && part(node, 'value')
      if (group) take(groups, { file, node: group })
    }
  }
  return { reads, writes, groups, unknown }
}

/** Kafka's rule for names. */
const isTopicName = (text: string): boolean => /^[\w.-]{1,249}$/.test(text)

/** `consumer.consume(config.groupId, handler)` of a wrapper names no topic. */
const isNameOfGroup = (name: string): boolean => /group(?:_?(?:id|name))?$/i.test(name) && !/topic/i.test(name)

const nameIn = (node: SyntaxNode): string =>
  (node.type === 'Identifier' ? nameOf(node) : isMember(node) ? memberName(node) : undefined) ?? ''

function topicsRead(call: SyntaxNode): readonly SyntaxNode[] {
  const name = calledName(call) ?? ''
  const given = parts(call, 'arguments')
  if (PATTERNS.test(name)) return given.slice(0, 1)
  const callee = part(call, 'callee')
  if (!READS.test(name) || callee === undefined || !isMember(callee)) return []
  const [options] = given
  if (options === undefined) return []
  const topic = valueAt(options, 'topics') ?? valueAt(options, 'topic')
  if (topic !== undefined) return [topic]
  // `consumer.subscribe(['orders'])`, `consumer.subscribe(options)`. Other things have subscribers, too.
  return /consumer|kafka/i.test(calledOn(callee)) ? [options] : []
}

function topicsWritten({ file, node: call }: Code, values: Values, text: string): readonly Code[] {
  const name = calledName(call) ?? ''
  const callee = part(call, 'callee')
  const [given] = parts(call, 'arguments')
  if (!WRITES.test(name) || callee === undefined || !isMember(callee) || given === undefined) return []
  const options = values.definition({ file, node: given }) ?? { file, node: given }
  const own = valueAt(options.node, 'topic')
  if (own !== undefined) return [{ file: options.file, node: own }]
  const inner = ['topicMessages', 'messages'].flatMap(key => {
    const list = valueAt(options.node, key)
    return list === undefined ? [] : topicsInside({ file: options.file, node: list }, values)
  })
  if (inner.length > 0) return inner
  // NestJS: `client.emit('orders', order)`
  const clients = [...text.matchAll(/(\w+)!?\s*:\s*Client(?:Kafka|Proxy)/g)].map(([, client]) => `.${client}`)
  const isClient = /client|kafka/i.test(calledOn(callee)) || clients.some(one => calledOn(callee).endsWith(one))
  return name === 'emit' && isClient ? [{ file, node: given }] : []
}

/** `topic` of the objects in a list, or of those that a function makes for it. */
function topicsInside({ file, node }: Code, values: Values, steps = 0): readonly Code[] {
  const topic = valueAt(node, 'topic')
  if (topic !== undefined) return [{ file, node: topic }]
  if (steps > 6) return []
  if (node.type === 'Identifier') {
    const definition = values.definition({ file, node })
    return definition === undefined || definition.node === node ? [] : topicsInside(definition, values, steps + 1)
  }
  return ['elements', 'arguments', 'body', 'argument', 'expression']
    .flatMap(key => [...parts(node, key), ...(part(node, key) === undefined ? [] : [part(node, key)!])])
    .flatMap(inner => topicsInside({ file, node: inner }, values, steps + 1))
}

/** The text of the object whose method is called, such as `this.consumer`. */
function calledOn(callee: SyntaxNode): string {
  const object = part(callee, 'object')
  if (object === undefined) return ''
  const name = nameOf(object) ?? nameOf(part(object, 'property')) ?? calledName(object) ?? ''
  return `${isMember(object) ? calledOn(object) : ''}.${name}`
}
