/** Tests the evidence that distinguishes a stalled service from one that is backing off. */
import { expect, it } from 'vitest'
import { ProcessActivity } from '../../../src/trial/process/traffic/process-activity.ts'

function activityAt() {
  let now = 0
  const activity = new ProcessActivity(() => now)
  return { activity, at: (time: number): ProcessActivity => ((now = time), activity) }
}

it('a group member is active only if it sends heartbeats, whatever else its process fetches', () => {
  const { activity, at } = activityAt()
  at(1).noteHeartbeat('sink')
  at(9).noteHeartbeat('workers')
  at(9).noteFetch()
  expect(['sink', 'workers', 'assigned'].map(group => activity.hasConsumedSince(5, [group]))).toEqual([
    false,
    true,
    true,
  ])
  expect(activity.hasConsumedSince(10, [])).toBe(false)
})

it('errors that differ only in times and ids count as one repeated error while they keep coming', () => {
  const { activity, at } = activityAt()
  activity.beginExperiment()
  for (const time of [1, 2, 3, 4]) at(time).noteLogLine(`10:00:0${time} ERROR epoch ${time}a is fenced`)
  expect(activity.repeatedError(2, 4)).toMatchObject({ times: 3, isExit: false })
  expect([activity.repeatedError(3, 4), activity.repeatedError(2, 5)]).toEqual([undefined, undefined])
})

it('errors of the baseline and lines without an error are no evidence of a stall', () => {
  const { activity, at } = activityAt()
  activity.noteLogLine('ERROR no metrics')
  activity.beginExperiment()
  for (const time of [1, 2, 3])
    for (const line of ['ERROR no metrics', 'backing off', 'failed=0 errors=0']) at(time).noteLogLine(line)
  expect(activity.repeatedError(0, 0)).toBeUndefined()
})

it('a log line from an earlier experiment is no evidence of a stall, but a repeated exit is', () => {
  const { activity, at } = activityAt()
  for (const time of [1, 2, 3]) {
    activity.beginExperiment()
    at(time).noteLogLine('ERROR no route')
    at(time).noteLogLine('ERROR no route')
    at(time).noteError('exit code 1', true)
  }
  expect(activity.repeatedError(0, 0)).toMatchObject({ isExit: true, times: 3 })
})

it('a repeated warning extends the wait for a recovery, but is no evidence of a stall', () => {
  const { activity, at } = activityAt()
  activity.noteLogLine('export failed')
  activity.beginExperiment()
  for (const time of [1, 2, 3]) at(time).noteLogLine('export failed')
  expect(activity.repeatsWarning(0, 0)).toBe(false)
  for (const time of [4, 5, 6]) at(time).noteLogLine('call failed, retrying')
  expect([activity.repeatsWarning(0, 0), activity.repeatedError(0, 0)]).toEqual([true, undefined])
})
