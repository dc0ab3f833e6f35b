/** Keeps the secrets of a service out of all that a run hands to its caller: result, observations and errors. */
import type { Workload } from '../../../workloads/contract.ts'
import { forgetOldCredentials, keepVisible, masked, maskedSentences } from '../../base/secrets/secrets.ts'
import { noteOperationNames } from '../../base/secrets/own-words.ts'
import type { Observer } from '../../simulator/api/observation.ts'
import type { Plan } from '../../plan/plan.ts'
import type { RunOptions } from '../running-trial.ts'
import type { TrialResult } from '../trial-result.ts'
import { isError } from '../../base/runtime/built-ins.ts'
import { isAsync } from '../../config/workload-kind.ts'

/** The runs whose results are not masked yet. One may start another, which must not forget its credentials. */
let openRuns = 0

export async function runMasked<Options extends RunOptions>(
  plan: Plan,
  workload: Workload,
  options: Options,
  run: (options: Options) => Promise<TrialResult>,
): Promise<TrialResult> {
  // Only users' code reads files.
  if (!isAsync(workload)) return run(options)
  if (openRuns++ === 0) forgetOldCredentials()
  return withMaskedErrors(plan, workload, async () => {
    const result = await run({ ...options, observers: (options.observers ?? []).map(maskedObserver) })
    // The other fields hold only what the simulator has named, and runs are compared and repeated by them.
    const { results, findings, history } = result
    noteOperationNames(history.map(({ f }) => f))
    return { ...result, ...maskedSentences({ results, findings }), history: masked(history) }
  }).finally(() => openRuns--)
}

export async function withMaskedErrors<T>(plan: Plan, workload: Workload, run: () => Promise<T>): Promise<T> {
  const hosts = [...plan.cluster.servers, ...plan.clients].map(({ host }) => host)
  keepVisible([workload.name, ...hosts, ...plan.topics.map(({ name }) => name)])
  if (masked(plan.seed) !== plan.seed) keepVisible([plan.seed])
  try {
    return await run()
  } catch (error) {
    if (!isError(error)) throw masked(error)
    for (const field of ['stack', 'message', 'hint'])
      if (field in error) Reflect.set(error, field, maskedSentences(Reflect.get(error, field)))
    throw error
  }
}

const maskedObserver = (observer: Observer): Observer => ({
  wants: kind => observer.wants?.(kind) ?? true,
  observe: (event, ...rest) => observer.observe(masked(event), ...rest),
})
