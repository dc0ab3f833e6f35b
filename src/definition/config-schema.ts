/** The default export of a config file. */
import * as z from 'zod/mini'
import { isFields } from '../base/kinds.ts'
import { byName, checkedByUse, fields, metadata } from './common-fields.ts'

const PROFILES = "`profiles` names sets of flags: { nightly: { time: '30m' } }"

const isWorkload = (given: unknown): boolean =>
  isFields(given) &&
  typeof given['name'] === 'string' &&
  typeof given['kind'] === 'string' &&
  ['draw', 'client', 'drain'].every(part => typeof given[part] === 'function')

export const configSchema = fields(
  {},
  {
    run: byName(checkedByUse, '`run` holds flags of `trial run` by their long names: { seeds: 200 }'),
    profiles: byName(byName(checkedByUse, PROFILES), PROFILES),
    workloads: z.array(
      z.custom(isWorkload, 'that is no workload; make it with `defineService` or `defineWorkload`'),
      '`workloads` is a list of what `defineService` or `defineWorkload` returns',
    ),
    metadata,
  },
)
