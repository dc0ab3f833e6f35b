/** Describes an element of a plan (an operation, a fault, a server, ...) in words, for shrinking and its report. */
import { describeUnusual } from '../../config/settings/unusual-settings.ts'
import { describeFault } from '../../nemesis/describe-fault.ts'
import { describeChoice } from './describe-choice.ts'
import type { Element } from './elements.ts'
import { describeNemesisFault, isOfNemesis } from '../nemesis-plan.ts'
import type { Plan } from '../plan.ts'
import { storedInputOf } from '../../config/input.ts'

export function describeElement(plan: Plan, element: Element): string {
  switch (element.kind) {
    case 'operation': {
      const operation = plan.operations.find(({ id }) => id === element.id)
      const entity = operation && storedInputOf(operation)?.entity
      if (entity !== undefined) return `the steps of ${entity.key}`
      return operation === undefined
        ? `operation ${element.id}`
        : `${operation.client}: ${operation.f} #${operation.id}`
    }
    case 'fault': {
      if (isOfNemesis(element)) return describeNemesisFault(element.id)
      const fault = plan.faults.find(({ id }) => id === element.id)
      return fault === undefined
        ? `fault ${element.id}`
        : describeFault(element.isHalf === true ? { ...fault, isHalved: true } : fault, plan.faults)
    }
    case 'moment':
      // Shrinking removed the effect of this fault, but left its time, because the times of other faults count from it.
      return `only the time of fault ${element.id}: other faults count from it`
    case 'choice': {
      const fired =
        plan.choices.mode === 'explicit' ? plan.choices.fired.find(({ key }) => key === element.key) : undefined
      return fired === undefined ? `choice ${element.key}` : describeChoice(fired)
    }
    case 'buggify':
      return `forced choice ${element.site}`
    case 'setting':
      return `the setting ${describeUnusual(plan, element.name)}`
    case 'server':
      return `server ${element.host}`
    case 'partition':
      return `partition ${element.topic}-${element.partition}`
  }
}
