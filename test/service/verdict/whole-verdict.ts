/**
 * Computes the whole verdict for a run of a model service. Beyond the default check, that includes input variants, the
 * user's `check`, `allowed`, and the attribution of findings to known bugs of client libraries.
 */
import { allowAnomalies, compose } from '../../../checkers/compose.ts'
import { guaranteesFor } from '../../../checkers/guarantees.ts'
import { ServiceTraffic } from '../../../src/service/hosting/traffic/service-traffic.ts'
import type { VariedService } from '../../../src/service/definition/variants/varied-service.ts'
import { compareRun } from '../../../src/service/verdict/compare-run.ts'
import { COMPARISON } from '../../../src/service/verdict/comparison.ts'
import { serviceVerdict } from '../../../src/service/verdict/service-verdict.ts'
import { withCommandVariants } from '../../../src/service/hosting/workload/variant-workloads.ts'
import { countsAs } from '../../../src/plan/conditions/run-list.ts'
import { unstatedOf } from '../../../src/plan/conditions/unstated.ts'
import type { Outside } from '../../../workloads/outside.ts'
import { runUserCheck } from '../../../workloads/user/scripts/user-check.ts'
import { STRICT } from '../../checkers/history-fixture.ts'
import { type Delivery, idOf, type Model, runModel } from './model-service.ts'
import type { CommandWorkload } from '../../../workloads/kinds.ts'

const CONTEXT = { guarantees: guaranteesFor(STRICT), drained: true, logStart: {}, facts: { conditions: {} } }

export interface ModelTrial {
  readonly model: Model
  readonly deliveries: readonly Delivery[]
  /** The name of an input variant of the model's feeds. The model itself provides the changed values. */
  readonly variant?: string | undefined
  /** A known bug of @platformatic/kafka has delivered an aborted copy of this record. */
  readonly aborted?: number | undefined
}

/** @param entry the file from which the attribution looks for the installed client library */
export async function wholeVerdict(
  { model, deliveries, variant, aborted }: ModelTrial,
  entry = '',
  outside: Outside = new Map(),
) {
  const { definition, trial, runs } = runModel(model, deliveries)
  const traffic = ServiceTraffic.of({ facts: CONTEXT.facts, outside, logEnds: () => [] }, () => trial.endedAt, {
    deployment: 'running',
    waitsLong: false,
    expectsRecords: false,
  })
  if (aborted !== undefined) {
    traffic.saw('model', 'two aborted transactions')
    traffic.gotAborted('model', idOf(aborted))
  }
  const programs = { entries: new Map([['model', entry]]), observe: () => trial }
  let varied: VariedService | undefined
  const plain = withCommandVariants(definition, service => {
    varied = service
    const check: CommandWorkload['check'] = (history, context) =>
      serviceVerdict(definition, { history, facts: context.facts, outside }, context, programs)
    return { name: definition.name, check } as CommandWorkload
  })
  const workload = variant === undefined ? plain : plain.variants!.workload(variant)!
  const comparison = (await compareRun(definition, trial, runs))!
  COMPARISON.set(outside, (await varied?.reviewed(trial, comparison, runs)) ?? comparison)
  await runUserCheck(definition, [], outside)
  const result = allowAnomalies(workload.check!([], CONTEXT, outside), definition.allowed)
  const { verdict } = compose([result])
  const unstated = unstatedOf(definition.resolvedConditions, { variant })
  return { ...result, verdict, countsAs: countsAs({ result: verdict, unstated }) }
}
