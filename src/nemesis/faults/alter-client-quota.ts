/** An administrator sets a quota for one client, or for every client, and removes it after `durationUs`. */
import fc from 'fast-check'
import * as z from 'zod/mini'
import { count, nullOr, text } from '../../base/schema.ts'
import { QUOTA_NAMES } from '../ports.ts'
import { defineFault, HARMLESS } from './define-fault.ts'

const limitSchema = z.number('a number above 0').check(z.positive())

/** `clientId` null: every client. */
const fields = { clientId: nullOr(text), name: z.literal(QUOTA_NAMES), value: limitSchema, durationUs: count }

export const alterClientQuota = defineFault('alter-client-quota', fields, {
  family: 'config',
  needs: ['admin'],
  summary: 'an administrator limits what clients may send, read, request or create, and lifts the limit again',
  describe: ({ clientId, name, value }, { lasting }) =>
    `${name} of ${clientId ?? 'every client'} is set to ${value} ${lasting}`,

  schedule: 'apart',
  weight: 1,
  // Plans do not use this: `quotas.ts` draws the fault with the configuration that it needs.
  draw: sources => ({
    clientId: fc.constant(null),
    name: fc.constant('request_percentage'),
    value: fc.constantFrom(0.1, 1),
    durationUs: sources.outageUs(),
  }),

  inject({ world }, { clientId, name, value }) {
    world.admin.alterClientQuota(clientId, name, value)
    return { hosts: [], heal: () => world.admin.alterClientQuota(clientId, name, null) }
  },
  cost: () => HARMLESS,
})
