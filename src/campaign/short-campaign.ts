/**
 * Lets V8 spend less on optimising in a short campaign. Each worker compiles the whole cluster for itself, which takes
 * about as long as its first 20 trials. With little inlining that costs much less, and the compiled code is slower.
 */
import { setFlagsFromString } from 'node:v8'
import type { CampaignRequest } from './campaign-request.ts'

/** With more trials, the slower code costs more than the compiler saves. */
const MAX_TRIALS_OF_A_WORKER = 50
/**
 * Flags of V8, each with its value for short campaigns and its default in Node 20. They change while V8 may be
 * compiling, so each must be only a budget. V8 checks a limit such as `max-inlined-bytecode-size` twice in one
 * compilation, and aborts the process if the answers differ.
 */
const FLAGS = [
  ['max-inlined-bytecode-size-cumulative', 100, 920],
  ['interrupt-budget', 200_000, 67_584],
  // Optimising PostgreSQL's WebAssembly takes longer than a few trials spend in it.
  ['wasm-tiering-budget', 1_000_000_000, 1_800_000],
] as const

type Campaign = Pick<CampaignRequest, 'trials' | 'jobs'>

/** On a spare processor the compiler delays no trial. Later versions of Node have other compilers and flags. */
export function isShortCampaign({ trials, jobs }: Campaign, processors: number, node: string): boolean {
  return node.startsWith('20.') && jobs >= processors && trials <= MAX_TRIALS_OF_A_WORKER * jobs
}

/** Affects all threads of the process. @returns a function that restores the defaults for all later compilations */
export function optimiseLess(): () => void {
  for (const [name, short] of FLAGS) setFlagsFromString(`--${name}=${short}`)
  let isRestored = false
  return () => {
    if (!isRestored) for (const [name, , usual] of FLAGS) setFlagsFromString(`--${name}=${usual}`)
    isRestored = true
  }
}
