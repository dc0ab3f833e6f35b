/** The variables that a compose file gives a program, with the addresses of the trial in place of its containers. */
import { posix } from 'node:path'
import { isEnvFile, isExampleFile } from '../../base/secrets/env-file.ts'
import { type Database, serverValue, type System, withServedPort } from '../command/setting-values.ts'
import type { Surroundings } from '../command/surroundings.ts'
import { Variables } from '../variables.ts'
import { withoutUserAndQuery, WrittenValues } from '../written-values.ts'
import { addressIn, isBrokerWithHttp, isHttp } from './addresses.ts'
import { type Container, containerAt } from './containers.ts'
import { type Member, standsFor } from './members.ts'

/** A container to which a variable leads. */
export interface Reference {
  readonly variable: string
  readonly value: string
  readonly target: Container
}

/** Shorter values occur in others by chance. */
const MIN_SECRET_LENGTH = 4

export const referencesOf = ({ container }: Member, containers: readonly Container[]): readonly Reference[] =>
  [...(container?.values ?? [])].flatMap(([variable, value]) => {
    const target = containerAt(variable, value, containers)
    return target === undefined || target === container ? [] : { variable, value, target }
  })

/** A server with Kafka in its name may also be a proxy or a worker of Connect, which speak HTTP. */
export const serverOf = ({ value, target: { server } }: Reference): Container['server'] =>
  server === 'registry' || !isHttp(addressIn(value)!) || (server === 'kafka' && isBrokerWithHttp(value, true))
    ? server
    : undefined

interface Around {
  readonly members: readonly Member[]
  readonly containers: readonly Container[]
  readonly databases: readonly Database[]
  /** What the files of the program alone say. */
  readonly surroundings: Pick<Surroundings, 'env' | 'flags' | 'written'>
}

/** Its `written` also knows the secrets of the container, whose files may be in any folder. */
export function variablesOf(member: Member, around: Around): Pick<Surroundings, 'env' | 'written'> {
  const { container } = member
  const { members, containers, databases, surroundings } = around
  if (container === undefined) return surroundings
  const references = referencesOf(member, containers)
  const names = [...container.values.keys()]
  const written = writtenValuesOf(member, container)
  // A placeholder for such an address would cut the program off from the other one.
  const ofPrograms = new Map<string, string>()
  const translated = [...container.values].flatMap(([name, value]): [string, string][] => {
    const reference = references.find(({ variable }) => variable === name)
    const callee = reference && members.find(one => standsFor(one, reference.target))
    if (callee !== undefined) {
      const address = withoutUserAndQuery(value).replace(addressIn(value)!.host, callee.name)
      ofPrograms.set(name, surroundings.written.text(written.text(address)))
      return [[name, ofPrograms.get(name)!]]
    }
    const known = surroundings.env[name]
    const leading = (reference && addressOf(reference, known)) ?? portOf(name, value, container, references)
    const setting = { name, file: '', fallback: undefined }
    const chosen = leading ?? serverValue(setting, value, { databases, names, takesList: value.includes(',') })
    // A path within the container does not exist here.
    if (chosen === undefined && container.mounts.some(({ target }) => `${value}/`.startsWith(`${target}/`))) return []
    return [[name, chosen ?? written.setting(name, value)]]
  })
  const words = [...member.found.command, ...surroundings.flags]
  const env = Object.fromEntries(withServedPort(new Map([...Object.entries(surroundings.env), ...translated]), words))
  return { env, written: surroundings.written.and(written, ofPrograms) }
}

/** @param known the value by the source of the program, which shows whether it takes a list of brokers */
function addressOf(reference: Reference, known: string | undefined): string | undefined {
  const [server, { scheme, port }] = [serverOf(reference), addressIn(reference.value)!]
  if (server === undefined) return undefined
  if (server === 'registry') return '{registry}'
  if (scheme === undefined && port === undefined) return `{${server}.host}`
  if (server === 'kafka' && known?.includes('{kafka') === true) return known
  if (isHttp(addressIn(reference.value)!)) return 'http://{kafka.host}:{kafka.port}'
  // The scheme of a URL says enough, whatever its port.
  return scheme === undefined ? `{${server}.host}:{${server}.port}` : undefined
}

/** `ORDERS_DB_PORT` beside `ORDERS_DB_HOST`, or the port of the program's own server. */
function portOf(name: string, value: string, own: Container, references: readonly Reference[]): string | undefined {
  if (!name.toUpperCase().endsWith('PORT')) return undefined
  const prefix = name.slice(0, -'PORT'.length)
  const host = references.find(({ variable }) => prefix !== '' && variable.startsWith(prefix))
  if (host === undefined) return Number(value) === own.ports[0]?.target ? '{port}' : undefined
  const server = serverOf(host)
  return server === undefined || server === 'registry' ? value : `{${server satisfies System}.port}`
}

/** Compose fills in values from `.env`, which stay as secret as they are there. */
function writtenValuesOf({ found: { project } }: Member, { place, values, variables }: Container): WrittenValues {
  const folder = posix.dirname(place.file)
  const secrets = new Variables(project, folder === '.' ? '' : folder).all.filter(({ isPrivate }) => isPrivate)
  const own = [...values].map(([name, value]) => {
    const { file } = variables.get(name)!.place
    const isFilledIn = secrets.some(one => one.value.length >= MIN_SECRET_LENGTH && value.includes(one.value))
    return { name, value, isPrivate: isFilledIn || (isEnvFile(file) && !isExampleFile(file)) }
  })
  return new WrittenValues([...secrets, ...own])
}
