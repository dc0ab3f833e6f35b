import { expect, it } from 'vitest'
import { ServiceActivity } from '../../src/service/hosting/service-activity.ts'

it.each([
  ['{"level":"ERROR","message":"no table"}', 'ERROR no table'],
  ['[Nest] 4242 ERROR no table', '[Nest] 4242 ERROR no table'],
])('takes %s for what a service logged last, and not the end of a printed object', (line, told) => {
  const activity = new ServiceActivity()
  activity.starts('client-3', 'billing', 0)
  for (const text of [line, '  code: 42', '}']) activity.writes('client-3', text)
  expect(activity.lastOutput).toBe(`billing ran, and logged last: ${told}`)
})

it('tells what a service logged after its latest restart, beside the error that had ended it', () => {
  const activity = new ServiceActivity()
  activity.starts('client-3', 'billing', 0)
  activity.ends('client-3', { reason: 'exit code 1, Error: reset', time: 1, isMissed: true })
  activity.starts('client-3', 'billing', 2)
  activity.writes('client-3', 'no table')
  expect(activity.lastOutput).toBe(
    'billing ended with exit code 1: Error: reset; started again, it logged last: no table',
  )
})

it('tells the last line of a service whose lines all begin with a space', () => {
  const activity = new ServiceActivity()
  activity.starts('client-3', 'billing', 0)
  for (const text of [' starting', ' no table', '}', '']) activity.writes('client-3', text)
  expect(activity.lastOutput).toMatch(/: no table$/)
})

it('keeps the lines that are logged as errors', () => {
  const activity = new ServiceActivity()
  activity.starts('client-3', 'billing', 0)
  const errors = ['DB ERROR: no skill', '{"level":50,"msg":"no"}', '{"level":"error","msg":"no"}', 'TypeError: no']
  const others = ['done, errors=0', '{"level":"info","msg":"done","error":null}', '    at Error: here']
  for (const [time, line] of [...errors, ...others].entries()) activity.writes('client-3', line, '', time)
  expect(activity.loggedErrors.map(({ time }) => time)).toEqual([0, 1, 2, 3])
})

it('gives the ends of one instance as those of an instance', () => {
  const activity = new ServiceActivity()
  for (const host of ['client-1', 'client-2', 'client-1']) {
    activity.starts(host, 'parcels', 0)
    activity.ends(host, { reason: 'exit code 1', time: 0, isMissed: true })
  }
  expect(activity.lastOutput).toMatch(/^an instance of parcels ended 2 times, /)
})

it('keeps no escapes of a JSON log in the reason for a crash', () => {
  const activity = new ServiceActivity()
  activity.starts('client-1', 'parcels', 0)
  activity.writes('client-1', JSON.stringify({ message: '[Consumer] Crash: KafkaJSError: "a" is not valid JSON' }))
  expect(activity.crashes.all).toMatchObject([{ reason: 'KafkaJSError: "a" is not valid JSON' }])
})
