/**
 * `kafka-trial/vitest`: runs campaigns and replays inside a test suite. Both functions throw an Error with the same
 * text as on the terminal, including the path of the report and the command to reproduce the failure. They work in
 * vitest, Jest and `node:test`.
 */
/// <reference types="node" preserve="true" />
import '../../base/runtime/require-node.ts'

export type { RunTrialsOptions } from './trial-options.ts'
export type { RequestName, ScenarioStep } from '../../plan/sweep/scenario.ts'
export type { CampaignTotals } from '../../campaign/subjects/totals.ts'
export type { TrialResult } from '../../trial/trial-result.ts'
export { runTrials } from './run-trials.ts'
export type { ReplayOptions } from './replay-options.ts'
export { replayToken } from './replay-token.ts'
