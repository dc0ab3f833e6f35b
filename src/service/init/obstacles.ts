/** Names what keeps a service from running in a trial, whatever the config says. */
import type { Observed } from './draft.ts'
import { isServed, protocolOf } from './learners/connections-learner.ts'
import { wordsOf, workingTopics } from './progress.ts'
import { dependenciesOf, type FoundService, NATIVE_CLIENT, textOf } from './survey.ts'

export interface Obstacle {
  readonly kind: 'system' | 'native' | 'prisma-engine' | 'not-installed'
  /** `Redis`, or the name of a package. */
  readonly name: string
  readonly text: string
}

const PACKAGES: readonly (readonly [RegExp, string])[] = [
  [/^(?:ioredis|redis|@redis\/client|bull|bullmq)$/, 'Redis'],
  [/^(?:mongodb|mongoose)$/, 'MongoDB'],
  [/^(?:mysql2?|mariadb)$/, 'MySQL'],
  [/^(?:amqplib|amqp-connection-manager)$/, 'RabbitMQ'],
]
const AGAIN = 'and run `trial init` again'

/** The systems to which the service has connected, and which a trial does not have. */
export const absentSystems = ({ connections }: Observed): readonly string[] => [
  ...new Set(connections.flatMap(connection => protocolOf(connection) ?? []).filter(protocol => !isServed(protocol))),
]

const system = (name: string): Obstacle => ({
  kind: 'system',
  name,
  text: `it needs ${name}, which a trial does not have. Its client can be replaced by \`standIns\`, or the service tested with \`trial serve\``,
})

export const nativeClient = (name: string): Obstacle => ({
  kind: 'native',
  name,
  text: `${name} is a native add-on, which a trial cannot run. Test this service with \`trial serve\``,
})

/** Undefined if records have side effects: what is imported and never needed stops nothing. */
export function obstacleOf(service: FoundService, observed: Observed): Obstacle | undefined {
  if (workingTopics(observed).length > 0) return undefined
  const words = wordsOf(observed)
  const [absent] = absentSystems(observed)
  if (absent !== undefined) return system(absent)
  if (NATIVE_CLIENT.test(service.client) && observed.topics.groups.size === 0) return nativeClient(service.client)
  const missing = /Cannot find (?:module|package) '((?:@[\w.-]+\/)?\w[\w.-]*)/.exec(words)?.[1]
  const source = textOf(service, service.files)
  if (/prisma/i.test(words) && source.includes('PrismaClient')) {
    if (!/@prisma\/adapter-/.test(source))
      return {
        kind: 'prisma-engine',
        name: '@prisma/client',
        text: `Prisma's query engine is a native add-on, which a trial cannot run. Use Prisma 7, or \`engineType = "client"\`, with @prisma/adapter-pg, ${AGAIN}`,
      }
    if (/did not initialize yet|Cannot find [^\n]*(?:\.prisma|generated)/.test(words))
      return {
        kind: 'not-installed',
        name: '@prisma/client',
        text: `Prisma's client is not generated. Run \`npx prisma generate\`, ${AGAIN}`,
      }
  }
  const needed = PACKAGES.find(([pattern]) => pattern.test(missing ?? ''))?.[1]
  if (needed !== undefined) return system(needed)
  const declared = [service.folder, ''].flatMap(folder => dependenciesOf(service.sources.project, folder))
  if (missing !== undefined && declared.includes(missing) && observed.ends.length > 0)
    return {
      kind: 'not-installed',
      name: missing,
      text: `the package ${missing} is not installed, or not built. Install and build the project, ${AGAIN}`,
    }
  const { refusal } = observed
  if (refusal?.message.includes('@electric-sql/pglite') === true)
    return {
      kind: 'not-installed',
      name: '@electric-sql/pglite',
      text: `${refusal.message}: ${refusal.hint}, ${AGAIN}`,
    }
  const addOn = /^.*\bnative add-on\b/m.exec(words)?.[0]
  if (addOn === undefined) return undefined
  const name = [...addOn.matchAll(/node_modules\/((?:@[\w.-]+\/)?\w[\w.-]*)/g)].at(-1)?.[1] ?? 'a package'
  return {
    kind: 'native',
    name,
    text: `it calls ${name}, a native add-on, which a trial cannot run. It can be replaced by \`standIns\``,
  }
}
