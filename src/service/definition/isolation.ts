/**
 * Reads the option `isolate` of a service's definition. Isolated processes can only reach the trial's servers, and the
 * real servers whose addresses `passThrough` lists. They change only the real files that `writable` lists.
 */
import type { Switches } from '../../config/switches.ts'
import type { ServiceDefinition } from './definition.ts'
import { plainName } from '../hosting/registry/addresses.ts'
import type { Address } from '../hosting/runtime.ts'

export const MAX_PORT = 65_535

export const addressText = ({ host, port }: Address): string => `${host}:${port}`

/** Returns the host in lower case, or `localhost` for an address of this machine. */
export const canonicalHost = (host: string): string => plainName(host.toLowerCase())

/** @returns undefined unless the text is `HOST:PORT` */
export function parseAddress(text: unknown): Address | undefined {
  const [, host, port] = (typeof text === 'string' && /^([\w.-]+):([1-9]\d*)$/.exec(text)) || []
  return host === undefined || Number(port) > MAX_PORT ? undefined : { host: canonicalHost(host), port: Number(port) }
}

/** Whether real processes are kept away from the user's servers and files, as far as the system allows. */
export const isIsolated = ({ isolate }: Pick<ServiceDefinition, 'isolate'>, switches: Switches): boolean =>
  isolate !== false || switches.isolate === true

/** The real servers that the service may connect to. */
export const passThroughOf = ({ isolate }: Pick<ServiceDefinition, 'isolate'>): readonly Address[] =>
  typeof isolate === 'object' ? (isolate.passThrough ?? []).flatMap(text => parseAddress(text) ?? []) : []

/** The real files and folders that the service may change, as the definition spells them. */
export const writableOf = ({ isolate }: Pick<ServiceDefinition, 'isolate'>): readonly string[] =>
  typeof isolate === 'object' ? (isolate.writable ?? []) : []

/** Whether the list has this address. Without a port, any port of the host matches. */
export const includesAddress = (addresses: readonly Address[], host: string, port: number | undefined): boolean =>
  addresses.some(one => one.host === canonicalHost(host) && (port === undefined || one.port === port))
