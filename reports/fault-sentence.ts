/** Describes which faults a failure needs, based on the runs that were tried without each of them. */
import type { Variant, WhatIf } from './page/page-data.ts'
import { matchVariants } from './page/variants.ts'
import type { ReportModel, StorySection } from './report-model.ts'

type Remaining = StorySection['remaining'][number]
export type Need = 'needed' | 'not needed' | 'not tested'

export const NONE_TESTED = 'Which of them are needed was not tested.'

const isFault = ({ kind, isDetail }: Remaining): boolean => kind === 'fault' || (kind === 'choice' && !isDetail)

/**
 * @param injected number of faults that fired
 * @param hasConditions whether the plan has conditions, which may bring faults of their own, such as a deploy
 */
export function faultSentence(
  { remaining }: Pick<StorySection, 'remaining'>,
  injected: number,
  whatIf?: WhatIf,
  hasConditions = false,
): string {
  if (remaining.length === 0)
    return injected === 0
      ? 'None: no fault fired.'
      : `${injected} fault${injected === 1 ? '' : 's'} fired; the plan was not shrunk.`
  const faults = remaining.filter(isFault)
  const settings = remaining.filter(({ kind, without }) => kind === 'setting' && without === 'passes')
  const also = settings.length === 0 ? '' : ` It needs ${settings.map(({ text }) => text).join(', and ')}.`
  const none = hasConditions && injected > 0 ? 'None beyond its conditions.' : 'None: it happens without any fault.'
  if (faults.length === 0) return none + also
  const texts = faults.map(({ text }) => text).join('; ')
  const runs = matchVariants(faults, whatIf).ofElements
  const needs = faults.map((fault, index) => needOf(fault, runs[index]))
  return `${faults.length === 1 ? 'One fault' : `${faults.length} faults`}: ${texts}. ${needSentence(needs)}${also}`
}

/** Lists a report's faults, and whether each is needed. */
export function faultList({ story, whatIf, firedFaults }: ReportModel): { text: string; need: Need }[] {
  const faults: readonly Remaining[] =
    story.remaining.length > 0
      ? story.remaining.filter(isFault)
      : firedFaults.map(text => ({ text, kind: 'fault', without: 'not tested' }))
  const runs = matchVariants(faults, whatIf).ofElements
  return faults.map((fault, index) => ({ text: fault.text, need: needOf(fault, runs[index]) }))
}

/** Adds the "what if" runs to a report. Each omits one element of the plan, to show whether the failure needs it. */
export function withWhatIf(model: ReportModel, whatIf: WhatIf): ReportModel {
  const { story, verdict } = model
  const whichFaults =
    story.remaining.length === 0
      ? `${verdict.whichFaults}${neededFaults(whatIf.variants)}`
      : faultList(model).length === 0
        ? verdict.whichFaults
        : faultSentence(story, 0, whatIf)
  return { ...model, whatIf, verdict: { ...verdict, whichFaults } }
}

function needOf({ without }: Remaining, variant: Variant | undefined): Need {
  if (variant !== undefined && isDecided(variant)) return variant.isSame ? 'not needed' : 'needed'
  return without === 'passes' ? 'needed' : without === 'still fails' ? 'not needed' : 'not tested'
}

const isDecided = ({ ends }: Variant): boolean => ends !== 'undecided' && ends !== 'error'

function needSentence(needs: readonly Need[]): string {
  const [needed, untested] = (['needed', 'not tested'] as const).map(need => needs.filter(one => one === need).length)
  if (needs.length === 1) return ONE[needs[0]!]
  if (untested === needs.length) return NONE_TESTED
  if (needed === needs.length) return 'Without any one of them this failure does not occur, as tested.'
  const rest = untested === 0 ? '' : ` ${untested} ${untested === 1 ? 'was' : 'were'} not tested.`
  return needed === 0
    ? `It still fails without any one of ${untested === 0 ? 'them' : `the ${needs.length - untested!} tested`}.${rest}`
    : `This failure does not occur without ${needed} of them, each removed by itself, as tested.${rest}`
}

const ONE: Readonly<Record<Need, string>> = {
  needed: 'Without it this failure does not occur, as tested.',
  'not needed': 'Without it the run still fails, as tested.',
  'not tested': 'Whether it is needed was not tested.',
}

/** Names only the needed faults, because a plan that was not shrunk may have many others. */
function neededFaults(variants: readonly Variant[]): string {
  const needed = variants.filter(one => isDecided(one) && !one.isSame && one.kind !== 'operation')
  if (needed.length === 0) return ''
  const which = needed.length === 1 ? 'the following fault' : 'each of the following faults'
  return ` The failure needs ${which}: ${needed.map(({ without }) => without).join('; ')}.`
}
