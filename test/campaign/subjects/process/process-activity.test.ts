/** The evidence by which a stall is told from a service that backs off. */
import { expect, it } from 'vitest'
import { ProcessActivity } from '../../../../src/campaign/subjects/process/process-activity.ts'

function activityAt() {
  let now = 0
  const activity = new ProcessActivity(() => now)
  return { activity, at: (time: number): ProcessActivity => ((now = time), activity) }
}

it('takes a member that sends heartbeats for one that consumes, whatever else its process fetches', () => {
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

it('counts an error whose times and ids differ as one, and only while it keeps coming', () => {
  const { activity, at } = activityAt()
  activity.beginExperiment()
  for (const time of [1, 2, 3, 4]) at(time).noteLogLine(`10:00:0${time} ERROR epoch ${time}a is fenced`)
  expect(activity.repeatedError(2, 4)).toMatchObject({ times: 3, isExit: false })
  expect([activity.repeatedError(3, 4), activity.repeatedError(2, 5)]).toEqual([undefined, undefined])
})

it('ignores errors that also come without faults, and lines that name none', () => {
  const { activity, at } = activityAt()
  activity.noteLogLine('ERROR no metrics')
  activity.beginExperiment()
  for (const time of [1, 2, 3])
    for (const line of ['ERROR no metrics', 'backing off', 'failed=0 errors=0']) at(time).noteLogLine(line)
  expect(activity.repeatedError(0, 0)).toBeUndefined()
})

it('ignores a line that an earlier experiment has had, but not an exit', () => {
  const { activity, at } = activityAt()
  for (const time of [1, 2, 3]) {
    activity.beginExperiment()
    at(time).noteLogLine('ERROR no route')
    at(time).noteLogLine('ERROR no route')
    at(time).noteError('exit code 1', true)
  }
  expect(activity.repeatedError(0, 0)).toMatchObject({ isExit: true, times: 3 })
})

it('takes a repeated line that is no error as a reason to wait, and not as evidence', () => {
  const { activity, at } = activityAt()
  activity.noteLogLine('export failed')
  activity.beginExperiment()
  for (const time of [1, 2, 3]) at(time).noteLogLine('export failed')
  expect(activity.repeatsWarning(0, 0)).toBe(false)
  for (const time of [4, 5, 6]) at(time).noteLogLine('call failed, retrying')
  expect([activity.repeatsWarning(0, 0), activity.repeatedError(0, 0)]).toEqual([true, undefined])
})
