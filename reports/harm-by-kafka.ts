/** Words the verdict for a failure of a user's code in which Kafka itself lost or duplicated the record. */
import type { Cause, CauseCode } from '../checkers/catalogue/mistakes.ts'
import type { Finding } from '../checkers/contract.ts'
import { serviceEvidence } from '../checkers/evidence/evidence.ts'
import { listed } from '../src/base/text/words.ts'
import { kindOfNeeds, type NeededSetting, type Needs, needsText } from '../src/config/needs.ts'
import type { VerdictSection } from './report-model.ts'

const LOSSES: readonly CauseCode[] = ['acknowledged-unreplicated', 'unclean-election', 'too-few-copies']

/** Replaces the default check's wording, which blames the handler because the check sees only a missing side effect. */
export function lossInKafka(
  finding: Finding | undefined,
  causes: readonly Cause[],
): Pick<VerdictSection, 'whatBroke' | 'whyImpossible' | 'isLostByKafka'> | undefined {
  const loss = causes.find(({ code }) => LOSSES.includes(code))
  if (finding?.isBuiltIn !== true || finding.known !== undefined || loss === undefined) return undefined
  const { id, topic } = serviceEvidence(finding)
  const { partition, offset } = loss.evidence
  const result = `result of ${topic === undefined ? `request ${id}` : `record ${id} of topic ${topic}`}`
  if (offset === undefined)
    return {
      whatBroke: `The ${result} never reached a log.`,
      whyImpossible: 'The service sent it with acks=0, and so did not learn that the send had failed.',
    }
  return {
    whatBroke: `Kafka lost the ${result}.`,
    whyImpossible: `The service wrote it to ${partition} at offset ${offset}, and no replica has it any more.`,
    isLostByKafka: true,
  }
}

/**
 * Lists the settings that a failure depends on. Shrinking tests only the plan's settings, so the client settings in the
 * user's own code are taken from the evidence of the causes.
 */
export function decidingSettings(needs: Needs | undefined, causes: readonly Cause[]): VerdictSection['settings'] {
  const seen = causes.flatMap(({ evidence }) => (evidence['setting'] as NeededSetting | undefined) ?? [])
  const isTested = needs !== undefined && kindOfNeeds(needs) !== 'open'
  const untested = seen.filter(({ name }) => !isTested || !needs.settings.some(one => one.name === name))
  if (untested.length === 0) return needs && { text: needsText(needs), needed: needs.settings }
  const texts = untested.map(({ name, value, standard }) => `${name}=${value} (Kafka's default: ${standard})`)
  const text = `comes from ${listed(texts)}`
  // Omit inconclusive results of shrinking. Those settings may only have shifted the timing, and would mislead.
  return isTested && needs.settings.length > 0
    ? { text: `${text}, and ${needsText(needs)}`, needed: [...untested, ...needs.settings] }
    : { text, needed: untested }
}
