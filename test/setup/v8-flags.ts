/** Flags of V8 for the test workers, and for the command lines that they start. They change only the speed. */

/**
 * Tests run much code for a short time each, and with ever new types, so V8 optimizes the same functions again and
 * again. With these flags it starts later and inlines little. Later versions of Node have other compilers and flags.
 * Vitest sets them in a running process, so each must be only a budget, as in `src/campaign/short-campaign.ts`.
 */
const JAVASCRIPT_FLAGS = process.versions.node.startsWith('20.')
  ? ['--max-inlined-bytecode-size-cumulative=60', '--interrupt-budget=600000']
  : []

/** By default V8 spends longer on optimizing PostgreSQL's WebAssembly than a test spends in it. */
export const COMPILER_FLAGS = [...JAVASCRIPT_FLAGS, '--wasm-tiering-budget=1000000000']

/** Most objects of a trial die with it. A larger young generation copies fewer of them before that. */
export const HEAP_FLAGS = ['--min-semi-space-size=64', '--max-semi-space-size=64']

/** With other flags Node cannot use the cached code of its own modules, so they pay only where trials run. */
export const flagsFor = ([command = '']: readonly string[]): string[] =>
  ['run', 'init', 'replay', 'shrink', 'guarantees', 'corpus'].includes(command) ? COMPILER_FLAGS : []
