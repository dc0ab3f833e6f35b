/**
 * Finds in a program's source the types into which it decodes Kafka records, and the headers that it reads. `trial
 * init` builds its test records from them (see record-shapes.ts).
 */
import type { ProgramCode } from '../parsers/code/program-code.ts'
import {
  annotationOf,
  argumentOf,
  calleeOf,
  dottedName,
  type Expression,
  type TypeUse,
  type Variable,
} from '../parsers/code/syntax.ts'
import type { Property } from './settings.ts'
import { topicsOf } from './subscribed-topics.ts'

const HANDLERS = [
  'KafkaListener',
  'KafkaHandler',
  'Incoming',
  'Topic',
  'StreamListener',
  'subscriber',
  'EventPattern',
  'MessagePattern',
]
/** These calls take the target class as an argument or as a type argument. */
const DECODING_CALLS =
  /^(?:readValue|fromJson|convertValue|treeToValue|parseObject|decodeFromString)$|(?:Deserializer|Serde)(?:\.of)?$/
const METHODS_OF_MODELS = ['model_validate', 'model_validate_json', 'parse_obj', 'parse_raw', 'from_dict', 'from_json']
/** Generic types, with the position of the argument that is the type of a record's value. */
const VALUE_AT: Readonly<Record<string, number>> = {
  ConsumerRecord: 1,
  ConsumerRecords: 1,
  KafkaConsumer: 1,
  ConsumerFactory: 1,
  KStream: 1,
  ReceiverRecord: 1,
  Consumer: 0,
  Function: 0,
}

const namesIn = (type: TypeUse | undefined): readonly string[] =>
  type === undefined ? [] : [type.name, ...type.arguments.flatMap(namesIn)]

/** Returns the type of the nearest earlier variable that has the name of this expression. */
function typeOfVariable({ source, at, text }: Expression): string | undefined {
  const { type, value } =
    source.variables.filter(one => one.name === text && one.at < at && (one.type ?? one.value)).at(-1) ?? {}
  return (
    type?.name ??
    (calleeOf(value) === 'new' ? value!.items[0]?.text || value!.items[0]?.types[0]?.name : calleeOf(value))
  )
}

function decodedBy(call: Expression): readonly string[] {
  const { of, items, named, types, parent } = call
  const name = calleeOf(call)
  if (DECODING_CALLS.test(name) || DECODING_CALLS.test(dottedName(call)))
    return [...types, ...items.flatMap(item => item.types)].flatMap(namesIn)
  if (METHODS_OF_MODELS.includes(name)) return [of?.of?.text ?? '']
  if (named.has('**')) return [name]
  if (dottedName(call) !== 'JSON.parse') return [named.get('value_type')?.text ?? []].flat()
  return namesIn(
    parent?.is === 'cast' ? parent.types[0] : call.source.variables.find(({ value }) => value === call)?.type,
  )
}

/**
 * @returns the names of types. `decoded` has all that the program decodes, those with the best evidence first. `surest`
 * has those that are very likely used for this topic.
 */
export function decodedTypes(code: ProgramCode, properties: readonly Property[], topic: string) {
  const handlers = code.sources.flatMap(({ functions, expressions }) =>
    functions.flatMap(handler => {
      const annotation = annotationOf(handler, ...HANDLERS)
      if (annotation === undefined) return []
      const classes = expressions.filter(({ is, at }) => is === 'class' && at >= handler.from && at < handler.to)
      const names = [...handler.parameters.map(({ type }) => type), ...classes.map(({ types }) => types[0])].flatMap(
        namesIn,
      )
      return {
        names,
        isSure: [...topicsOf(code, annotation, properties), code.constantOf(annotation.items[0])].includes(topic),
      }
    }),
  )
  const unmarshalled = code.callsOf('Unmarshal', 'Decode').flatMap(({ items }) => {
    const name = items.length === 0 ? undefined : typeOfVariable(items.at(-1)!)
    return name ? { names: [name], isSure: items.length > 1 && dottedName(items[0]).split('.').includes('Value') } : []
  })
  const byDefault = properties.find(({ key }) => key.endsWith('value.default.type'))?.value
  const places = [...handlers, ...unmarshalled]
  const decoded = [
    ...(byDefault === undefined ? [] : [byDefault.split('.').at(-1)!.split('$').at(-1)!]),
    ...places.flatMap(({ names }) => names),
    ...code.calls.flatMap(decodedBy),
    ...code.sources.flatMap(({ genericTypes }) =>
      genericTypes.flatMap(type =>
        Object.hasOwn(VALUE_AT, type.name) ? namesIn(type.arguments[VALUE_AT[type.name]!]) : [],
      ),
    ),
  ]
  return { decoded, surest: places.flatMap(({ names, isSure }) => (isSure ? names : [])) }
}

/** Returns the parameters that a framework fills from headers, each with the name of its header. */
export function headerParameters(code: ProgramCode): readonly (readonly [header: string, parameter: Variable])[] {
  const parameters = code.sources.flatMap(({ functions }) => functions.flatMap(one => one.parameters))
  return parameters.flatMap(parameter => {
    const annotation = annotationOf(parameter, 'Header')
    const argument = argumentOf(annotation, 'name', 'value')
    // Without a name, the header is called like the parameter.
    const header = annotation && (argument === undefined ? parameter.name : code.constantOf(argument))
    return header === undefined ? [] : [[header, parameter] as const]
  })
}

export function readHeaders(code: ProgramCode): readonly string[] {
  const names = code.expressions.map(expression => {
    const { is, text, of, items } = expression
    const name = calleeOf(expression)
    if (name === 'Header' || name === 'lastHeader') return argumentOf(expression, 'name', 'value')
    if (is === 'index' ? of?.text === 'headers' : name === 'get' && of?.of?.text === 'headers') return items[0]
    if (is !== 'operation' || text !== '==') return undefined
    // Go compares header keys in a loop: `for _, h := range m.Headers { if string(h.Key) == "type"`.
    const key = calleeOf(items[0]) === 'string' ? items[0]!.items[0] : items[0]
    const isOfHeader = (): boolean =>
      expression.source.variables.some(one => one.isItem && one.name === key!.of?.text && one.value?.text === 'Headers')
    return key?.text === 'Key' && isOfHeader() ? items[1] : undefined
  })
  const ofParameters = headerParameters(code).map(([header]) => header)
  return [...new Set([...names.flatMap(name => code.constantOf(name) ?? []), ...ofParameters])]
}
