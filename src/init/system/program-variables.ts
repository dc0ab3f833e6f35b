/**
 * Translates the environment variables that a compose file gives a program, for the config that `trial init` writes.
 * The addresses of containers are replaced by those of the trial's servers and of the other programs.
 */
import { posix } from 'node:path'
import { isEnvFile, isExampleFile } from '../../base/secrets/env-file.ts'
import { type Database, serverValue, type System, withServedPort } from '../command/setting-values.ts'
import type { Surroundings } from '../command/surroundings.ts'
import { Variables } from '../project/variables.ts'
import { withoutUserAndQuery, WrittenValues } from '../written-values.ts'
import { addressIn, isBrokerWithHttp, isHttp } from './addresses.ts'
import { type Container, containerAt } from './containers.ts'
import { type Member, standsFor } from './members.ts'

/** A variable that holds the address of another container. */
export interface Reference {
  readonly variable: string
  readonly value: string
  readonly target: Container
}

/** A shorter secret could occur in another value by chance. */
const MIN_SECRET_LENGTH = 4

export const referencesOf = ({ container }: Member, containers: readonly Container[]): readonly Reference[] =>
  [...(container?.values ?? [])].flatMap(([variable, value]) => {
    const target = containerAt(variable, value, containers)
    return target === undefined || target === container ? [] : { variable, value, target }
  })

/** Returns the server that a variable refers to. An HTTP address of a Kafka image may be a proxy or Kafka Connect. */
export const serverOf = ({ value, target: { server } }: Reference): Container['server'] =>
  server === 'registry' || !isHttp(addressIn(value)!) || (server === 'kafka' && isBrokerWithHttp(value, true))
    ? server
    : undefined

interface SystemContext {
  readonly members: readonly Member[]
  readonly containers: readonly Container[]
  readonly databases: readonly Database[]
  /** The settings that follow from the program's files alone, without the compose file. */
  readonly surroundings: Pick<Surroundings, 'env' | 'flags' | 'written'>
}

/** Returns the program's variables. The returned `written` also knows the container's secrets, to keep them out. */
export function variablesOf(member: Member, around: SystemContext): Pick<Surroundings, 'env' | 'written'> {
  const { container } = member
  const { members, containers, databases, surroundings } = around
  if (container === undefined) return surroundings
  const references = referencesOf(member, containers)
  const names = [...container.values.keys()]
  const written = writtenValuesOf(member, container)
  // The addresses of other programs must be written as they are, since a placeholder would cut the connection.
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
    // A path that is mounted into the container does not exist in a trial, so the variable is dropped.
    if (chosen === undefined && container.mounts.some(({ target }) => `${value}/`.startsWith(`${target}/`))) return []
    return [[name, chosen ?? written.setting(name, value)]]
  })
  const words = [...member.found.command, ...surroundings.flags]
  const env = Object.fromEntries(withServedPort(new Map([...Object.entries(surroundings.env), ...translated]), words))
  return { env, written: surroundings.written.and(written, ofPrograms) }
}

/** @param known the value chosen from the program's source, which shows whether it takes a list of brokers */
function addressOf(reference: Reference, known: string | undefined): string | undefined {
  const server = serverOf(reference)
  const { scheme, port } = addressIn(reference.value)!
  if (server === undefined) return undefined
  if (server === 'registry') return '{registry}'
  if (scheme === undefined && port === undefined) return `{${server}.host}`
  if (server === 'kafka' && known?.includes('{kafka') === true) return known
  if (isHttp(addressIn(reference.value)!)) return 'http://{kafka.host}:{kafka.port}'
  // A URL is left to `serverValue`, which recognises the server by the scheme, whatever the port.
  return scheme === undefined ? `{${server}.host}:{${server}.port}` : undefined
}

/** Translates a port: one that belongs to a host, as `DB_PORT` does to `DB_HOST`, or that of the program's server. */
function portOf(name: string, value: string, own: Container, references: readonly Reference[]): string | undefined {
  if (!name.toUpperCase().endsWith('PORT')) return undefined
  const prefix = name.slice(0, -'PORT'.length)
  const host = references.find(({ variable }) => prefix !== '' && variable.startsWith(prefix))
  if (host === undefined) return Number(value) === own.ports[0]?.target ? '{port}' : undefined
  const server = serverOf(host)
  return server === undefined || server === 'registry' ? value : `{${server satisfies System}.port}`
}

/** Marks a variable as secret if it comes from a private env file, or if Compose filled a secret into its value. */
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
