/** An administrator sets a quota for one client, or for every client, and removes it after `durationUs`. */
import fc from 'fast-check'
import { check, isCount, isNullOr, isNumber, isOneOf, isText } from '../../base/value-checks.ts'
import { QUOTA_NAMES } from '../ports.ts'
import { defineFault, HARMLESS } from './define-fault.ts'

const isLimit = check<number>('a number above 0', value => isNumber(value) && value > 0)

/** `clientId` null: every client. */
const fields = { clientId: isNullOr(isText), name: isOneOf(...QUOTA_NAMES), value: isLimit, durationUs: isCount }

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
