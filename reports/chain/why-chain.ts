/** Follows a step of a story back to its faults and inputs, for the HTML report and for `trial why`. */
import { listed } from '../../src/base/text/words.ts'

export interface StepCauses {
  /** The numbers of the steps that it directly follows from, counted from 1. */
  readonly follows: readonly number[]
  /** Causes of the steps in `follows` that have not reached this one, such as a fault that hit only a response. */
  readonly except?: readonly number[]
  readonly origin?: 'fault' | 'input'
  /** The step stands for an input that it reads, because the story leaves out the send. */
  readonly isReadOfInput?: true
  /** The number of the fault for which the trial has held the step's request. */
  readonly heldFor?: number
  /** The trial has held the response, and not the request. */
  readonly isResponseHeld?: true
  /** It only says that steps are left out. */
  readonly isOmission?: true
  /** The trial has stopped the process, at its end. */
  readonly isOfShutdown?: true
  /** No fault of the run had begun yet. */
  readonly isBeforeFaults?: true
}

export interface WhyChain {
  /** The number of the step itself, and then those of the steps that it follows from, the latest first. */
  readonly numbers: readonly number[]
  /** A sentence that says where the chain ends. */
  readonly ending: string
}

export function whyChain(causes: readonly StepCauses[], number: number): WhyChain {
  const reached = new Set([number])
  for (const later of reached) for (const earlier of causes[later - 1]!.follows) reached.add(earlier)
  const {
    origin,
    isReadOfInput,
    isBeforeFaults,
    heldFor,
    isResponseHeld,
    isOmission,
    isOfShutdown,
    except = [],
  } = causes[number - 1]!
  const others = [...reached].slice(1).filter(one => !except.includes(one))
  const numbers = [number, ...others.sort((a, b) => b - a)]
  if (isOmission) return { numbers, ending: 'This is no step of the run.' }
  if (isOfShutdown) return { numbers, ending: 'This step is part of the shutdown at the end of the trial.' }
  if (origin === 'fault') return { numbers, ending: 'This step is a fault that the trial injected.' }
  if (isReadOfInput) return { numbers, ending: 'This step reads an input.' }
  if (origin === 'input' && numbers.length === 1) return { numbers, ending: 'This step is an input.' }
  const phraseFor = (wanted: StepCauses['origin']): string[] => {
    const steps = numbers.filter(one => one !== number && causes[one - 1]!.origin === wanted).reverse()
    const plural = steps.length > 1 ? 's' : ''
    return steps.length === 0 ? [] : [`the ${wanted}${plural} in step${plural} ${listed(steps.map(String))}`]
  }
  const faults = phraseFor('fault')
  const origins = [...faults, ...phraseFor('input')]
  const sentences = origins.length === 0 ? [] : [`It goes back to ${origins.join(', and to ')}.`]
  const held = isResponseHeld ? 'response' : 'request'
  if (heldFor !== undefined) sentences.push(`The trial has held its ${held} for the fault in step ${heldFor}.`)
  else if (faults.length === 0)
    sentences.push(isBeforeFaults ? 'This step needed no fault.' : 'No fault is known to have affected this step.')
  return { numbers, ending: sentences.join(' ') }
}
