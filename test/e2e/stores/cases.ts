/** What `npm run test:e2e -- stores` knows of a store. */
import type { ServiceOptions } from '../../../src/service/definition/definition.ts'

/** A service that is right, and one mistake in it. */
export interface StoreCase {
  readonly name: string
  /** Paths begin at the folder of the store's services. */
  readonly definition: Omit<ServiceOptions, 'name'>
  readonly mistake: {
    /** Follows `which`. */
    readonly does: string
    /** The piece of the program that the mistake replaces. */
    readonly file: string
    readonly from: string
    readonly to: string
    readonly anomaly: string
    /** Further flags of `trial run`. */
    readonly flags?: readonly string[]
    /** A kind of fault that the shrunk plan must have. */
    readonly fault?: string
    /** Two instances can cause the anomaly without any fault, so the shrunk plan may have none. */
    readonly isRace?: boolean
  }
}

export interface StoreCases {
  /** Below `test/e2e/stores`. It has a package.json, and its lock as `lock.json`. */
  readonly folder: string
  readonly cases: readonly StoreCase[]
  /** By name, programs that assert how the store behaves, or use it through a layer. They run without faults. */
  readonly features?: Readonly<Record<string, StoreCase['definition']>>
  /** A program with a mistake, which `trial init` and `trial run` must find by themselves. */
  readonly unconfigured: { readonly entry: string; readonly anomaly: string }
}

export const READINGS = [{ name: 'readings', value: (id: number) => ({ readingId: id, celsius: id % 30 }) }]
/** Few, so that trials are cheap. */
export const FEW = [6, 14] as const
