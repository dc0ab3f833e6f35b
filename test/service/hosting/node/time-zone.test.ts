/** Local time in a trial is that of a plain Node with the same `TZ`, which the process itself never gets. */
import { execFileSync } from 'node:child_process'
import { expect, it } from 'vitest'
import { inTimeZone } from '../../../../workloads/user/globals/trial-zone.ts'
import { LONG } from '../../../long.ts'

const OBSERVE = `(() => {
  const times = [0, -1, 1774746000000, 1774745999999, 1792890000000, 1792889999999, 1775316600000, -3e12, -7e13, 4e12, NaN]
  const fields = ['FullYear', 'Year', 'Month', 'Date', 'Hours', 'Minutes', 'Seconds', 'Milliseconds']
  const ofTime = time => {
    const date = new Date(time)
    return [
      [...fields, 'Day', 'TimezoneOffset'].map(field => date['get' + field]()),
      fields.flatMap(field => [[2], [26, 2], []].map(given => new Date(time)['set' + field](...given))),
      date.toDateString(), date.toLocaleString(), date.toLocaleTimeString('de', { timeZone: 'Asia/Dubai' }),
      time > 1e12 && [String(date), date.toTimeString(), Date.parse(String(date))],
    ]
  }
  const texts = [
    '2026', '2026-03-29', '2026-03-29T02:30', '2026-10-25T02:30:00.5', '2026-03-08T02:30Z', '2026-03-08T02:30-05:00',
    '2026-03-29 02:30', '2026-3-9', '2026/03/29 14:00 +0100', 'March 8, 2026', 'Mar 8 2026 2:30 PM', '8-Mar-2026 10:00',
    '10:00 8-Mar-2026', 'Mar 8 2026 10:00 EST', 'Mar 8 2026 10:00 -0300', 'Mar 8 2026 (UTC)', '3/8/2026', 'noon', '',
  ]
  const local = [[2026, 2, 29, 2, 30], [2026, 9, 25, 2, 30], [2026, 2, 8, 2, 30], [2026, 10, 1, 1, 30], [99, 0], [NaN, 0]]
  return JSON.stringify({
    times: times.map(ofTime),
    texts: texts.map(text => [text, Date.parse(text), +new Date(text), +new Date([text])]),
    local: local.map(given => +new Date(...given)),
    format: [new Intl.DateTimeFormat('en', { timeStyle: 'full' }).format(0), Intl.DateTimeFormat().resolvedOptions()],
  })
})()`

async function compare(TZ: string): Promise<void> {
  const env = { TZ, LC_ALL: 'en_US.UTF-8' }
  const expected = execFileSync(process.execPath, ['-p', OBSERVE], { env, encoding: 'utf8' })
  const seen = await inTimeZone(TZ, async () => new Function(`return ${OBSERVE}`)() as string)
  expect(JSON.parse(seen)).toEqual(JSON.parse(expected))
}

it('has the local time of Node in Berlin', () => compare('Europe/Berlin'))

it.each(['UTC', 'America/New_York', 'Australia/Lord_Howe', 'Asia/Kathmandu', ':Asia/Tokyo', 'Etc/GMT+3'])(
  'has the local time of Node with TZ=%s',
  LONG,
  compare,
)

it.each([
  ['EST5', 300],
  ['GMT-3', -180],
  ['/usr/share/zoneinfo/Asia/Tokyo', -540],
  ['No/Where', 0],
])('has the offset of Node with TZ=%s', async (timeZone, offset) => {
  expect(await inTimeZone(timeZone, async () => new Date(0).getTimezoneOffset())).toBe(offset)
})
