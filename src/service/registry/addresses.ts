/** Whether a trial has a schema registry, and at which addresses. */
import type { ServiceDefinition } from '../definition/definition.ts'
import { optionsOf } from './topic-schemas.ts'

/** Stands for `{registry}`. */
export const REGISTRY_URL = 'http://schema-registry:8081'
/** Confluent's port, and that of Redpanda's compose file. */
const PORTS = [8081, 18_081]
/** Also the hosts of Confluent Cloud. */
const HOSTS = /schema[-_.]?registry|^registry$|^psrc-/

export function hasRegistry(definition: ServiceDefinition): boolean {
  const { registry, feeds, writes = [], services = {} } = definition
  const schemas = [...feeds, ...writes].flatMap(({ schema, keySchema }) => [schema ?? [], keySchema ?? []].flat())
  const variables = [definition, ...Object.values(services)].flatMap(({ env = {} }) => Object.values(env))
  return (
    registry !== undefined ||
    schemas.some(schema => optionsOf(schema).registry !== false) ||
    variables.some(value => value.includes('{registry}'))
  )
}

export const portOf = ({ port, protocol }: URL): number => Number(port || (protocol === 'https:' ? 443 : 80))

/** Clients may have resolved the name before they connect. */
export const plainName = (host: string): string => host.replace(/^(?:127\.0\.0\.1|\[?::1\]?|0\.0\.0\.0)$/, 'localhost')

/** A program of the trial keeps its name, also at the port of the registry. */
export function registryAddresses(definition: ServiceDefinition): (host: string, port: number) => boolean {
  if (!hasRegistry(definition)) return () => false
  const { name, registry, services = {} } = definition
  const url = typeof registry === 'object' && registry.url !== undefined ? new URL(registry.url) : undefined
  const programs = new Set([name, ...Object.keys(services)])
  return (host, port) =>
    (url !== undefined && plainName(url.hostname) === plainName(host) && portOf(url) === port) ||
    (!programs.has(host) && (PORTS.includes(port) || HOSTS.test(host)))
}
