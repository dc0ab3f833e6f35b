/**
 * The types of fast-check import these two modules, which `moduleResolution: node10` does not find: they exist only in
 * the `exports` of pure-rand.
 */
declare module 'pure-rand/types/RandomGenerator' {
  export interface RandomGenerator {
    clone(): RandomGenerator
    next(): number
    getState(): readonly number[]
  }
}

declare module 'pure-rand/types/JumpableRandomGenerator' {
  import type { RandomGenerator } from 'pure-rand/types/RandomGenerator'
  export interface JumpableRandomGenerator extends RandomGenerator {
    clone(): JumpableRandomGenerator
    jump(): void
  }
}
