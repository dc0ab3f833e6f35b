/**
 * A dependency of a service returns an error for a correct request: once, or for a while. The target is the machine on
 * which the operation is observed: a database's for its statements, and otherwise the instance of the service.
 */
import fc from 'fast-check'
import * as z from 'zod/mini'
import { count, text } from '../../base/schema.ts'
import { duration } from '../../base/text/words.ts'
import {
  BROKER_ERRORS,
  type DependencyOperation,
  HTTP_ERRORS,
  INJECTED_ERRORS,
  type InjectedErrorName,
  injectedErrorText,
  OPERATIONS,
  SQL_ERRORS,
  STORE_ERRORS,
} from '../../simulator/api/injected-errors.ts'
import { targetSchema } from '../target.ts'
import { defineFault, HARMLESS } from './define-fault.ts'
import { refuse } from './injection.ts'
import { injectedResponseSchema } from '../../base/failure-response.ts'

/** An error of a call or a Produce request hits only one host or topic, even if it lasts. */
function scopeText(operation: DependencyOperation, once: boolean, scope: string | undefined): string {
  const noun = operation === 'call' ? 'host' : operation.startsWith('produce') ? 'topic' : undefined
  if (noun === undefined) return ''
  if (scope === undefined) return once ? '' : ` to one ${noun}`
  return ` to ${noun === 'host' ? scope.replace(/\/\/.*@/, '//') : `topic ${scope}`}`
}

function dependencyError<const K extends string>(kind: K, errors: object, summary: string) {
  const names = Object.keys(errors) as InjectedErrorName[]
  const operations = [...new Set(names.flatMap(name => INJECTED_ERRORS[name].operations))]
  const fields = {
    target: targetSchema,
    operation: z.literal(operations),
    error: z.literal(names),
    response: z.optional(injectedResponseSchema),
    once: z.boolean(),
    delayUs: z.optional(count),
    scope: z.optional(text),
    durationUs: count,
  }
  return defineFault(kind, fields, {
    family: 'dependency',
    needs: ['dependencies'],
    summary,
    describe(action, { target, lasting }) {
      const { operation, once, delayUs, scope } = action
      const isServer = kind === 'store-error' || (kind === 'sql-error' && !operation.startsWith('sqlite'))
      const what = delayUs === undefined ? injectedErrorText(action) : `the response ${duration(delayUs)} late`
      const hit = `${once ? 'one' : 'each'} ${OPERATIONS[operation]}${scopeText(operation, once, scope)}`
      const effect = isServer ? `fails ${hit} with ${what}` : `gets ${what} for ${hit}`
      return `${target} ${effect}${once ? '' : `, ${lasting}`}`
    },

    schedule: 'apart',
    weight: 1,
    draw: sources => ({
      target: sources.server('any-client'),
      operation: fc.constant(operations[0]!),
      error: fc.constant(names[0]!),
      once: fc.boolean(),
      durationUs: sources.outageUs(),
    }),

    inject(context, action) {
      const { target, operation, error } = action
      if (!INJECTED_ERRORS[error].operations.includes(operation))
        refuse(`no ${OPERATIONS[operation]} gets the error ${error}`)
      if ((error === 'response') !== (action.response !== undefined))
        refuse('the error `response` and the field `response` need each other')
      const host = context.hostOf(target)
      return { hosts: [host], heal: context.world.dependencies(host).inject(action) }
    },
    cost: () => HARMLESS,
  })
}

export const sqlError = dependencyError(
  'sql-error',
  SQL_ERRORS,
  'a statement of a service fails: deadlock, timeout, serialization failure, full disk, or a lost connection',
)
export const httpError = dependencyError(
  'http-error',
  HTTP_ERRORS,
  'an HTTP call of a service is refused, is reset before or after its effect, or gets a late response or none',
)
export const brokerError = dependencyError(
  'broker-error',
  BROKER_ERRORS,
  'a Produce request or offset commit of a service gets an error that clients do not retry, or not for long enough',
)
export const storeError = dependencyError(
  'store-error',
  STORE_ERRORS,
  'a statement to Redis, MongoDB or MySQL fails: conflict, not ready, full, read-only, or a lost connection or response',
)
