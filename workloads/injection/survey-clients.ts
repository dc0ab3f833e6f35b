/** Finds the injection points of a user's workload in its baseline. */
import { TrialError } from '../../src/base/trial-error.ts'
import type { SurveyedPoint, SurveyedPoints } from '../../src/config/injection-point.ts'
import type { ControlRuns } from '../contract.ts'
import { PointSurvey } from './point-survey.ts'
import type { UserRecord } from '../user/user-record.ts'

export async function surveyClients(runs: ControlRuns<UserRecord>, clients: number): Promise<SurveyedPoints> {
  const survey = new PointSurvey()
  let extraRetryUs = 0
  try {
    extraRetryUs = (await runs.baseline(0, { pointSurvey: survey })).extraRetryUs
  } catch (error) {
    // The trials meet the same mistake of the user, and report it with their seeds.
    if (!(error instanceof TrialError) || error.code === 'internal') throw error
  }
  const all = survey.result().points.map(point => ({ ...point, ofClient: { readsClock: survey.readsClock } }))
  const countOf = (name: string): number => all.find(point => point.name === name)?.count ?? 0
  // An occasional second write belongs to a second record of the same poll, and may not come in another trial.
  const points = all.filter(({ name, count }) => 3 * count >= countOf(name.split(' #')[0]!))
  // A successor fences the old client or reads its position, and then writes.
  const ofSuccessor = [
    ...(countOf('before EndTxn') > 0 ? ['before InitProducerId'] : []),
    ...(countOf('before OffsetCommit') + countOf('before TxnOffsetCommit') > 0 ? ['after OffsetFetch'] : []),
  ].filter(name => countOf(name) > 0)
  const withUntils = (point: SurveyedPoint): SurveyedPoint =>
    clients > 1 && isBeforeEffect(point) ? { ...point, untils: [...ofSuccessor, point.name] } : point
  // The consumers of a workload commit automatically only within a poll, and never by a timer.
  return { points: points.map(withUntils), commitsByTimer: false, extraRetryUs }
}

const isBeforeEffect = ({ name, kind }: SurveyedPoint): boolean =>
  name.startsWith('before') && !name.includes(' #') && (kind === 'write' || kind === 'commit')
