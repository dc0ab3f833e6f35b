/**
 * The published types are written by hand, because inferred ones would need zod's declarations, which older versions of
 * TypeScript cannot read. If a schema and its type drift apart, the type check fails here with the path of the field.
 */
import { expectTypeOf, it } from 'vitest'
import type * as z from 'zod/mini'
import type { RunTrialsOptions } from '../../src/api/vitest/trial-options.ts'
import type { configSchema } from '../../src/definition/config-schema.ts'
import type { RUN_OPTIONS } from '../../src/definition/run-options-schema.ts'
import type { serviceSchema } from '../../src/definition/service-schema.ts'
import type { workloadSchema } from '../../src/definition/workload-schema.ts'
import type { ServiceOptions } from '../../src/service/definition/definition.ts'
import type { TrialConfig } from '../../src/trial/input/load-config.ts'
import type { GeneratorDefinition } from '../../workloads/user/operations/definition.ts'

type Scalar = string | number | boolean | undefined
type List = readonly unknown[]
type Callback = (...args: never[]) => unknown
type Objects<T> = Exclude<Extract<T, object>, List | Callback>
type Names<T> = T extends unknown ? keyof T : never
type Field<T, Name> = T extends unknown ? (Name extends keyof T ? T[Name] : never) : never

/** The paths at which `A` allows a value or a field that `B` does not. `unknown` is what only running code can check. */
type Beyond<A, B, Path extends string, Excused> = unknown extends A | B
  ? never
  : A extends Scalar
    ? A extends B
      ? never
      : A extends Excused
        ? never
        : string extends A
          ? [Extract<B, string>] extends [never]
            ? Path
            : never
          : Path
    : A extends List
      ? Beyond<A[number], Extract<B, List>[number], `${Path}[]`, Excused>
      : A extends Callback
        ? A extends B
          ? never
          : [Extract<B, Callback>] extends [never]
            ? Path
            : never
        : { [Name in keyof A & string]-?: BeyondIn<A, Objects<B>, Name, Path, Excused> }[keyof A & string]

type BeyondIn<A, B, Name extends keyof A & string, Path extends string, Excused> =
  Name extends Names<B>
    ? Beyond<A[Name], Field<B, Name>, `${Path}.${string extends Name ? '*' : Name}`, Excused>
    : string extends Name
      ? never
      : `${Path}.${Name}`

/** A schema may leave a field optional whose absence gets a better message elsewhere. */
type Drift<Schema, Type> = `${Beyond<Type, Schema, 'type', never> | Beyond<Schema, Type, 'schema', undefined>}`
type None<Paths extends never> = Paths

it('a service has the same fields and values in its schema and in its type', () => {
  // `strict: true` in an object that several definitions share has the type `boolean`.
  expectTypeOf<None<Exclude<Drift<z.input<typeof serviceSchema>, ServiceOptions>, 'type.strict'>>>().toBeNever()
})

it('so has a workload', () => {
  expectTypeOf<None<Drift<z.input<typeof workloadSchema>, GeneratorDefinition>>>().toBeNever()
})

it('so has a config', () => {
  expectTypeOf<None<Drift<z.input<typeof configSchema>, TrialConfig>>>().toBeNever()
})

it('`runTrials` takes every value of its type, and no other option', () => {
  type Options = { [Name in keyof typeof RUN_OPTIONS]?: z.input<(typeof RUN_OPTIONS)[Name]> | undefined }
  expectTypeOf<keyof Options>().toEqualTypeOf<keyof RunTrialsOptions>()
  expectTypeOf<None<Beyond<RunTrialsOptions, Options, 'type', never>>>().toBeNever()
})

it('a field, a value and a type that only one side has are found', () => {
  type Schema = { feeds?: { name: string; old?: boolean }[]; restart?: 'always'; port?: number }
  type Type = { feeds?: readonly { name: string }[]; restart?: 'always' | 'never'; port?: string }
  expectTypeOf<Drift<Schema, Type>>().toEqualTypeOf<
    'schema.feeds[].old' | 'type.restart' | 'type.port' | 'schema.port'
  >()
})
