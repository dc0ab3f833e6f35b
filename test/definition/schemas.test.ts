/**
 * The published types are written by hand, because inferred ones would need zod's declarations, which older versions of
 * TypeScript cannot read. The type check fails here if a schema and its type have different fields.
 */
import { expectTypeOf, it } from 'vitest'
import type * as z from 'zod/mini'
import type { configSchema } from '../../src/definition/config-schema.ts'
import type { serviceSchema } from '../../src/definition/service-schema.ts'
import type { generatorSchema, workloadSchema } from '../../src/definition/workload-schema.ts'
import type { ServiceOptions } from '../../src/service/definition/definition.ts'
import type { TrialConfig } from '../../src/trial/input/load-config.ts'
import type { GeneratorDefinition } from '../../workloads/user/operations/definition.ts'

/** The names of the fields of the objects that a value may be or list. */
type Names<T> = T extends readonly (infer Element)[] ? Names<Element> : T extends object ? keyof T : never

type Service = z.input<typeof serviceSchema>
type Part = 'feeds' | 'writes' | 'requests' | 'entities' | 'api' | 'cluster' | 'isolate' | 'registry' | 'lateTopics'
type Database = 'postgres' | 'mysql' | 'mongodb' | 'redis' | 'sqlite' | 'database'
type NamesInParts<T extends Partial<Record<Part | Database, unknown>>> = { [P in Part | Database]: Names<T[P]> }
type Extra<A, B> = { [P in keyof A & keyof B]: `${P & string}.${Exclude<A[P], B[P]> & string}` }[keyof A & keyof B]
type NamesInEntries<T> = Names<NonNullable<T>[keyof NonNullable<T>]>

it('a service has the same fields in its schema and in its type', () => {
  expectTypeOf<keyof Service>().toEqualTypeOf<keyof ServiceOptions>()
  expectTypeOf<Extra<NamesInParts<Service>, NamesInParts<ServiceOptions>>>().toBeNever()
  expectTypeOf<Extra<NamesInParts<ServiceOptions>, NamesInParts<Service>>>().toBeNever()
  expectTypeOf<NamesInEntries<Service['services']>>().toEqualTypeOf<NamesInEntries<ServiceOptions['services']>>()
  expectTypeOf<NamesInEntries<Service['sinks']>>().toEqualTypeOf<NamesInEntries<ServiceOptions['sinks']>>()
})

it('so has a workload', () => {
  type Workload = z.input<typeof workloadSchema> & z.input<typeof generatorSchema>
  expectTypeOf<keyof Workload>().toEqualTypeOf<keyof GeneratorDefinition>()
})

it('so has a config', () => {
  expectTypeOf<keyof z.input<typeof configSchema>>().toEqualTypeOf<keyof TrialConfig>()
})
