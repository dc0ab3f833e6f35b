/** Finds where a service gets the addresses of Kafka's brokers and of its database from: variables, or its own text. */
import { isKafkaPort, isPostgresPort } from '../routes.ts'
import type { Place } from './project.ts'
import { type Code, placeOf, type Sources } from './sources.ts'
import { calledName, isCall, isNode, nameOf, part, parts, type SyntaxNode, valueAt } from './syntax.ts'
import type { Values } from './values.ts'

export type System = 'kafka' | 'postgres'

export interface FixedAddress {
  readonly system: System
  /** `localhost:9092` */
  readonly address: string
  /** A trial leads it to its own servers. */
  readonly isKnown: boolean
  readonly place: Place
}

export interface FoundAddresses {
  /** Environment variables that hold addresses of brokers. */
  readonly brokerVariables: ReadonlySet<string>
  /** Addresses that stand in the code, with no variable that changes them. */
  readonly fixed: readonly FixedAddress[]
}

const BROKERS = /^(?:brokers|bootstrapBrokers|bootstrapServers|kafkaHost)$/
const DATABASES = /^(?:Pool|Client|postgres|knex|Sequelize|DataSource|forRoot|drizzle|pgp)$/
const MAX_STEPS = 6

export function findAddresses(sources: Sources, values: Values, files: readonly string[]): FoundAddresses {
  const brokerVariables = new Set<string>()
  const fixed = new Map<string, FixedAddress>()
  const take = (system: System, code: Code, text: string, givenPort?: string): void => {
    const address = /^(?:\w+:\/\/)?(?:[^@/]*@)?([\w.-]+)(?::(\d+))?/.exec(text)
    if (address === null || address[1] === 'broker-1') return
    const port = address[2] ?? givenPort ?? (system === 'kafka' ? '9092' : '5432')
    const isKnown = (system === 'kafka' ? isKafkaPort : isPostgresPort)(Number(port))
    fixed.set(`${address[1]}:${port}`, { system, address: `${address[1]}:${port}`, isKnown, place: placeOf(code) })
  }
  for (const file of files) {
    for (const node of sources.tree(file)?.nodes ?? []) {
      const value = node.type === 'ObjectProperty' ? part(node, 'value') : undefined
      if (value !== undefined && BROKERS.test(nameOf(part(node, 'key')) ?? '')) {
        const code = { file, node: value }
        const variables = variablesIn(code, values)
        for (const name of variables) brokerVariables.add(name)
        if (variables.length === 0) for (const { text } of values.texts(code)) take('kafka', code, text)
      }
      if (isCall(node) && DATABASES.test(calledName(node) ?? ''))
        for (const [given, port] of databaseAddresses(node)) {
          const code = { file, node: given }
          if (variablesIn(code, values).length > 0) continue
          for (const { text } of values.texts(code))
            take('postgres', code, text, port && values.texts({ file, node: port })[0]?.text)
        }
    }
  }
  return { brokerVariables, fixed: [...fixed.values()] }
}

/** `new Pool({ host: 'db' })`, `postgres('postgres://...')`, `knex({ connection: { host: 'db' } })` */
function databaseAddresses(
  call: SyntaxNode,
): readonly (readonly [address: SyntaxNode, port?: SyntaxNode | undefined])[] {
  return parts(call, 'arguments').flatMap((given): ReturnType<typeof databaseAddresses> => {
    if (given.type === 'StringLiteral') return String(given['value']).startsWith('postgres') ? [[given]] : []
    const options = valueAt(given, 'connection') ?? given
    return ['host', 'connectionString', 'url']
      .flatMap(key => valueAt(options, key) ?? [])
      .map(address => [address, valueAt(options, 'port')])
  })
}

/** Environment variables on which an expression depends. */
function variablesIn(code: Code, values: Values, steps = 0): readonly string[] {
  const { file, node } = code
  const variable = values.variableOf(code)
  if (variable !== undefined) return [variable]
  if (steps > MAX_STEPS) return []
  if (node.type === 'Identifier' || node.type.endsWith('MemberExpression')) {
    const definition = values.definition(code)
    if (definition !== undefined && definition.node !== node) return variablesIn(definition, values, steps + 1)
  }
  return Object.entries(node).flatMap(([key, value]) =>
    key === 'loc' || key === 'body'
      ? []
      : (Array.isArray(value) ? value : [value]).flatMap((inner: unknown) =>
          isNode(inner) ? variablesIn({ file, node: inner }, values, steps + 1) : [],
        ),
  )
}
