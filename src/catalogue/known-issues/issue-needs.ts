/** What each known issue needs, in words, and the order in which the issues are listed. */
import { KINDS_OF_NEEDS, type KindOfNeeds, kindOfNeeds, needsText } from '../../config/needs.ts'
import { ISSUE_NEEDS } from './generated/needs.ts'
import { SCENE_TEXTS } from './generated/scene-texts.ts'
import { KNOWN_ISSUES, type KnownIssue } from './known-issues.ts'

const ISSUES: readonly KnownIssue[] = KNOWN_ISSUES
const statedNeeds = (id: string): KnownIssue['needs'] => ISSUES.find(issue => issue.id === id)?.needs

/** Undefined: no stored trial shows the issue. */
export function kindOfIssue(id: string): KindOfNeeds | undefined {
  const needs = ISSUE_NEEDS[id]
  return statedNeeds(id)?.kind ?? (needs && kindOfNeeds(needs))
}

export function needsOfIssue(id: string): string {
  const needs = ISSUE_NEEDS[id]
  if (needs === undefined) return 'has no stored trial from which its needs could be derived'
  return statedNeeds(id)?.text ?? needsText(needs)
}

export const wasSeenOnKafka = (id: string): boolean => SCENE_TEXTS.some(scene => scene.id === id)

/** Those that need least come first, and among them those that were seen on real Kafka. */
export function byNeeds<I extends { readonly id: string }>(issues: readonly I[]): I[] {
  const rankOf = ({ id }: I): number => {
    const kind = kindOfIssue(id)
    return 2 * (kind === undefined ? KINDS_OF_NEEDS.length : KINDS_OF_NEEDS.indexOf(kind)) + Number(!wasSeenOnKafka(id))
  }
  return issues.toSorted((a, b) => rankOf(a) - rankOf(b))
}
