/** Defines the service of `programs/collector.cjs`, with or without one of its mistakes. */
import type { ServiceOptions } from '../../../src/service/definition/definition.ts'
import { defineService } from '../../../src/service/hosting/workload/define-service.ts'

export const EVENTS = { name: 'events', value: (id: number) => ({ id, note: 'left at the door' }) }

export const collector = (MISTAKE: string, { env, ...options }: Partial<ServiceOptions> = {}) =>
  defineService({
    name: 'collector',
    entry: '../programs/collector.cjs',
    feeds: [EVENTS],
    records: [12, 12],
    instances: 1,
    responses: { 'login.test': { access_token: 'first-token', expires_in: 30 } },
    sinks: { 'host api.test': {}, 'POST https://login.test/token': { role: 'bookkeeping' } },
    env: { KAFKA_BROKERS: '{kafka}', MISTAKE, ...env },
    ...options,
  })
