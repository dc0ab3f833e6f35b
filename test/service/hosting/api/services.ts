/** Definitions of the services with an API that the tests share. */
import fc from 'fast-check'
import type { ApiDefinition, ApiOperation } from '../../../../src/service/hosting/api/definition.ts'
import type { ServiceOptions } from '../../../../src/service/definition/definition.ts'
import { defineService } from '../../../../src/service/hosting/workload/define-service.ts'

const write: ApiOperation<number> = {
  argument: fc.nat(),
  request: ({ key, value }) => ({ method: 'PUT', path: `/registers/${key}`, body: value }),
}
const read: ApiOperation = { request: ({ key }) => ({ path: `/registers/${key}` }) }

export const REGISTER = { model: 'register', operations: { write, read } } as const

/** Each write creates an item, as in the guide's recipe for generated ids. */
export const ITEMS = {
  model: 'register',
  operations: {
    write: {
      argument: id => id,
      request: ({ key, id, value }) => ({ path: `/registers/${key}.${id}`, body: value }),
      result: (_, { key, id, shared }) => void (shared[key] = id),
    },
    read: { request: ({ key, shared }) => shared[key] && { path: `/registers/${key}.${shared[key]}` } },
  },
} satisfies Partial<ApiDefinition>

export const SET = {
  model: 'set',
  operations: {
    add: { argument: id => id, request: ({ key, value }) => ({ path: `/sets/${key}`, body: value }) },
    read: { request: ({ key }) => ({ path: `/sets/${key}` }) },
  },
} satisfies Partial<ApiDefinition>

/** The caller remembers the offset in the responses to this operation, and its reads wait for that offset. */
export function withToken<T extends Pick<ApiDefinition, 'operations'>>(api: T, from: string): T {
  const operations = Object.entries(api.operations).map(([f, operation]): [string, ApiOperation] => [
    f,
    {
      ...operation,
      request: call => ({ ...operation.request(call)!, headers: { 'x-after': call.session['offset'] } }),
      outcome: response => (response?.status === 404 ? 'ok' : undefined),
      result({ headers, json }, { session }) {
        if (f === from) session['offset'] = headers['x-offset']
        return json
      },
    },
  ])
  return { ...api, operations: Object.fromEntries(operations) }
}

export const keyValue = (api: ApiDefinition, env = {}, options: Partial<ServiceOptions> = {}) =>
  defineService({
    name: 'store',
    ...(options.command === undefined && { entry: '../../programs/key-value.ts' }),
    env: { KAFKA_BROKERS: '{kafka}', ...env },
    writes: [{ name: 'changes', partitions: 1 }],
    api,
    ...options,
  })

export const lease = (env = {}, options: Partial<ServiceOptions> = {}) =>
  defineService({
    name: 'lease',
    entry: '../../programs/lease.ts',
    env: { KAFKA_BROKERS: '{kafka}', ...env },
    writes: [{ name: 'leases', partitions: 1 }],
    api: {
      model: 'unique-ids',
      consistency: 'linearizable',
      operations: { generate: { request: () => ({ method: 'POST', path: '/ids' }) } },
    },
    ...options,
  })
