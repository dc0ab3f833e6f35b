/** Replaces `node:dns` for a simulated service. Every name resolves to an address, without any real query. */
import * as realDns from 'node:dns'
import { isIP } from 'node:net'
import type { Incarnation } from '../../incarnation.ts'
import { withNamedValues } from '../../../../../simulator/api/node/callable.ts'
import { systemError } from '../system-error.ts'
import { addressOf, nameOf } from './addresses.ts'
import { validateFunction } from '../../../../../simulator/api/node/validate.ts'

/** A look-up takes this much virtual time. */
const LOOKUP_US = 100

type Found = (error: Error | null, address?: unknown, family?: number | string) => void

interface LookupOptions {
  readonly all?: boolean
  readonly family?: number | string
}

const found = (name: string) => ({ address: addressOf(name), family: isIP(name) || 4 })

const lookups = new WeakMap<Incarnation, ReturnType<typeof lookupOf>>()

/** Returns the `dns.lookup` of a process, which its sockets also use. */
export function lookupFor(incarnation: Incarnation): ReturnType<typeof lookupOf> {
  let lookup = lookups.get(incarnation)
  if (lookup === undefined) lookups.set(incarnation, (lookup = lookupOf(incarnation)))
  return lookup
}

function lookupOf(incarnation: Incarnation) {
  return withNamedValues(realDns.lookup, (name: string, ...given: readonly unknown[]): void => {
    const done = given.at(-1) as Found
    validateFunction(done)
    const { all } = (typeof given[0] === 'object' ? (given[0] ?? {}) : {}) as LookupOptions
    const { address, family } = found(name || 'localhost')
    incarnation.later(() => {
      if (all === true) done(null, [{ address, family }])
      else done(null, address, family)
    }, LOOKUP_US)
  })
}

/** Implements `dns.lookupService`. */
function serviceOf(incarnation: Incarnation) {
  return withNamedValues(realDns.lookupService, (address: string, port: number, done: Found): void =>
    incarnation.later(() => done(null, nameOf(address), `${port}`), LOOKUP_US),
  )
}

export function dnsOf(incarnation: Incarnation) {
  const lookup = lookupFor(incarnation)
  /** Answers a DNS query. Only A records exist. */
  const answers = (name: string, kind: string): unknown => {
    if (kind === 'A') return [addressOf(name)]
    throw Object.assign(systemError('ENODATA', `query${kind[0]}${kind.slice(1).toLowerCase()}`, name), {
      hostname: name,
    })
  }
  const after = <T>(result: () => T): Promise<T> =>
    new Promise((resolve, reject) => {
      incarnation.later(() => {
        try {
          resolve(result())
        } catch (error) {
          reject(error as Error)
        }
      }, LOOKUP_US)
    })
  const resolve = (name: string, kind = 'A') => after(() => answers(name, kind))
  const kinds = ['A', 'AAAA', 'CAA', 'CNAME', 'MX', 'NAPTR', 'NS', 'PTR', 'SOA', 'SRV', 'TXT']
  const byKind = Object.fromEntries(
    kinds.map(kind => {
      const method =
        kind === 'A' ? 'resolve4' : kind === 'AAAA' ? 'resolve6' : `resolve${kind[0]}${kind.slice(1).toLowerCase()}`
      return [method, (name: string) => resolve(name, kind)]
    }),
  )
  const lookupPromise = (name: string, options?: LookupOptions) =>
    after(() => (options?.all === true ? [found(name)] : found(name)))
  const reverse = (address: string) => after(() => [nameOf(address)])
  const lookupService = (address: string, port: number) =>
    after(() => ({ hostname: nameOf(address), service: `${port}` }))
  const common = {
    getServers: () => ['10.0.0.2'],
    setServers() {},
    getDefaultResultOrder: () => 'verbatim',
    setDefaultResultOrder() {},
  }
  const queries = { ...byKind, resolve, resolveAny: (name: string) => resolve(name), reverse }
  class PromisesResolver {
    cancel(): void {}
    setLocalAddress(): void {}
  }
  Object.assign(PromisesResolver.prototype, queries, common)
  const promises = { ...common, ...queries, lookup: lookupPromise, lookupService, Resolver: PromisesResolver }
  const withCallbacks = Object.fromEntries(
    Object.entries(queries as Record<string, (...given: never[]) => Promise<unknown>>).map(([name, query]) => [
      name,
      (...given: readonly unknown[]) => passOn(query(...(given.slice(0, -1) as never[])), given),
    ]),
  )
  class Resolver {
    cancel(): void {}
    setLocalAddress(): void {}
  }
  Object.assign(Resolver.prototype, withCallbacks, common)
  // These are the values of Linux.
  const constants = { ADDRCONFIG: 32, ALL: 16, V4MAPPED: 8 }
  return {
    ...constants,
    ...common,
    ...withCallbacks,
    lookup,
    lookupService: serviceOf(incarnation),
    promises,
    Resolver,
  }
}

/** Calls the last argument with the result of the promise. */
function passOn(result: Promise<unknown>, given: readonly unknown[]): void {
  const done = given.at(-1) as Found
  result.then(
    value => process.nextTick(done, null, value),
    (error: Error) => process.nextTick(done, error),
  )
}
