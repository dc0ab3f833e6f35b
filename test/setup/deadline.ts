/** The budget of `npm run test:slow` within a run of Vitest. A file that has begun runs to its end. */

/** The variable with the time, as of `Date.now`, after which no further file runs its tests. */
export const DEADLINE = 'SLOW_TESTS_DEADLINE'

export const isAfterDeadline = (): boolean => Date.now() >= Number(process.env[DEADLINE] ?? Infinity)
