/** Decides from a service definition whether a trial simulates a schema registry, and which addresses lead to it. */
import type { ServiceDefinition } from '../../definition/definition.ts'
import { optionsOf } from './topic-schemas.ts'

/** This URL replaces the placeholder `{registry}` in a definition's environment variables. */
export const REGISTRY_URL = 'http://schema-registry:8081'
/** Confluent's port, and that of Redpanda's compose file. */
const PORTS = [8081, 18_081]
/** Matches the usual host names of registries, including those of Confluent Cloud. */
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

/** Maps loopback addresses to `localhost`, because clients may resolve the name before they connect. */
export const plainName = (host: string): string => host.replace(/^(?:127\.0\.0\.1|\[?::1\]?|0\.0\.0\.0)$/, 'localhost')

/** Returns a test for the registry's addresses. A program under test is not mistaken for it because of its port. */
export function registryAddresses(definition: ServiceDefinition): (host: string, port: number) => boolean {
  if (!hasRegistry(definition)) return () => false
  const { name, registry, services = {} } = definition
  const url = typeof registry === 'object' && registry.url !== undefined ? new URL(registry.url) : undefined
  const programs = new Set([name, ...Object.keys(services)])
  return (host, port) =>
    (url !== undefined && plainName(url.hostname) === plainName(host) && portOf(url) === port) ||
    (!programs.has(host) && (PORTS.includes(port) || HOSTS.test(host)))
}
