/** Names what keeps a service from running in a trial, whatever the config says. */
import { posix } from 'node:path'
import type { Observed } from './draft.ts'
import { isServed, protocolOf } from './learners/connections-learner.ts'
import { wordsOf, workingTopics } from './progress.ts'
import { packagesOf } from './packages.ts'
import { readJson } from './project.ts'
import { type FoundService, NATIVE_CLIENT, textOf } from './survey.ts'

export interface Obstacle {
  readonly kind: 'system' | 'native' | 'prisma-engine' | 'not-installed' | 'not-built'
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
  text:
    `it needs ${name}, which a trial does not have. Its client can be replaced by \`standIns\`, or the service ` +
    `tested with \`trial serve\``,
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
        text:
          `Prisma's query engine is a native add-on, which a trial cannot run. Use Prisma 7, or \`engineType = ` +
          `"client"\`, with @prisma/adapter-pg, ${AGAIN}`,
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
  const lacking = lackOf(service, observed)
  if (lacking !== undefined) return lacking
  const { refusal } = observed
  if (refusal?.message.includes('@electric-sql/pglite') === true)
    return {
      kind: 'not-installed',
      name: '@electric-sql/pglite',
      text: `${refusal.message}: ${refusal.hint}, ${AGAIN}`,
    }
  const name = /^(\S+) asked for the native add-on\b/m.exec(words)?.[1] ?? /\S+(?= is a native add-on)/.exec(words)?.[0]
  if (name === undefined) return undefined
  return {
    kind: 'native',
    name,
    text: `it calls ${name}, a native add-on, which a trial cannot run. It can be replaced by \`standIns\``,
  }
}

/** A package or a file without which the service has ended, as it would with Node. */
function lackOf({ sources: { project }, entry }: FoundService, { ends }: Observed): Obstacle | undefined {
  const [end = ''] = ends
  const settings = /ENOENT[^']*'[^']*?(\.env[\w.]*)'/.exec(end)?.[1]
  if (settings !== undefined)
    return {
      kind: 'not-built',
      name: settings,
      text: `it needs the file ${settings}. Create it, if only empty, ${AGAIN}`,
    }
  const name = /Cannot find (?:module|package) '([^']+)'/.exec(end)?.[1]
  if (name === undefined || entry.preload?.includes(name) === true) return undefined
  if (/^[\w@][^:]*$/.test(name))
    return {
      kind: 'not-installed',
      name,
      text: `${name} is not installed, or not built. Install and build the project, ${AGAIN}`,
    }
  const { folder = '' } =
    packagesOf(project).findLast(one => one.folder !== '' && end.includes(`/${one.folder}/`)) ?? {}
  const scripts = Object.keys(readJson(project, posix.join(folder, 'package.json'))?.['scripts'] ?? {})
  const script = scripts.find(one => /generate|codegen|proto/.test(one) && !/migrat/.test(one)) ?? 'build'
  const command = `\`npm run ${script}\`${folder === '' ? '' : ` in ${folder}`}`
  return {
    kind: 'not-built',
    name,
    text: `it imports ${name}, which does not exist. Make it, perhaps by ${command}, ${AGAIN}`,
  }
}
