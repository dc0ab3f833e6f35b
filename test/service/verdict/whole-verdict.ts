/**
 * Computes the whole verdict for a run of a model service. Beyond the default check, that includes input variants, the
 * user's `check`, `allowed`, and the attribution of findings to known bugs of client libraries.
 */
import { allowAnomalies, compose } from '../../../checkers/compose.ts'
import { ServiceTraffic } from '../../../src/service/hosting/traffic/service-traffic.ts'
import type { VariedService } from '../../../src/service/definition/variants/varied-service.ts'
import { compareRun } from '../../../src/service/verdict/compare-run.ts'
import { serviceVerdict } from '../../../src/service/verdict/service-verdict.ts'
import { withCommandVariants } from '../../../src/service/hosting/workload/variant-workloads.ts'
import { countsAs } from '../../../src/plan/conditions/run-list.ts'
import { unstatedOf } from '../../../src/plan/conditions/unstated.ts'
import { runUserCheck } from '../../../workloads/user/scripts/user-check.ts'
import { type Delivery, idOf, type Model, runModel } from './model-service.ts'
import type { CommandWorkload } from '../../../workloads/kinds.ts'
import type { ServiceState, ServiceTypes } from '../../../src/service/hosting/service-state.ts'
import { newServiceState, serviceRecordOf } from '../records.ts'
import { WITHOUT_REFERENCES } from '../../../src/service/verdict/service-references.ts'
import { installedFor } from '../../../src/service/hosting/traffic/client-libraries.ts'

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
  runState: ServiceState = newServiceState(),
) {
  const { definition, trial, runs } = runModel(model, deliveries)
  const traffic = ServiceTraffic.of({ facts: { conditions: {} }, runState, logEnds: () => [] }, () => trial.endedAt, {
    deployment: 'running',
    waitsLong: false,
    expectsRecords: false,
  })
  if (aborted !== undefined) {
    traffic.saw('model', 'two aborted transactions')
    traffic.gotAborted('model', idOf(aborted))
  }

  let varied: VariedService | undefined
  const plain = withCommandVariants(definition, service => {
    varied = service
    const check: CommandWorkload<ServiceTypes>['check'] = (record, references) =>
      serviceVerdict(definition, record, references, () => trial)
    return { name: definition.name, check } as CommandWorkload<ServiceTypes>
  })
  const workload = variant === undefined ? plain : plain.variants!.workload(variant)!
  const comparison = (await compareRun(definition, trial, runs))!
  const references = {
    ...WITHOUT_REFERENCES,
    comparison: (await varied?.reviewed(trial, comparison, runs)) ?? comparison,
  }
  const record = serviceRecordOf(runState, {}, new Map([['model', installedFor(entry)]]))
  const userCheck = await runUserCheck(definition, record, runState)
  const result = allowAnomalies(workload.check({ ...record, userCheck }, references), definition.allowed)
  const { verdict } = compose([result])
  const unstated = unstatedOf(definition.resolvedConditions, { variant })
  return { ...result, verdict, countsAs: countsAs({ result: verdict, unstated }) }
}
