/** Tests which lines of a service's log a replay prints without `--verbose`. */
import { expect, it } from 'vitest'
import type { TracedRun } from '../../src/replay/failure-report.ts'
import { shortServiceOutput } from '../../src/replay/service-output.ts'
import { buildTimeline } from '../../reports/trace/timeline/build-timeline.ts'
import { ServiceTrace } from '../reports/story/service-trace.ts'

it('prints the ten lines that lead up to the end of the story', () => {
  const service = new ServiceTrace()
  for (let second = 1; second <= 40; second++)
    service.observe(second * 1e6, 'client-3', { kind: 'service-wrote', line: `#${second}` })
  const { trace } = service
  const timeline = buildTimeline(trace, { servers: [], faults: [] })
  const run = { trace, timeline, model: {}, story: [{ time: 19.5e6 }] } as unknown as TracedRun
  expect(shortServiceOutput(run).join().match(/#\d+/g)).toEqual(Array.from({ length: 10 }, (_, at) => `#${11 + at}`))
})
