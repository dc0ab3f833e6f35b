/** The limit on the lines of a real process in a recording. */
import { expect, it, vi } from 'vitest'
import { LONG } from '../../../long.ts'
import { withSession } from './session.ts'

it('drops the end of a long log, but no line that a checker reads', LONG, async () => {
  const command = ['sh', '-c', 'seq 20001; echo checked']
  await withSession(
    { command, instances: 1 },
    async ({ hosts, lines, start }) => {
      start(hosts[0]!)
      await vi.waitFor(() => expect(lines.at(-1)).toMatch(/^ended/), { timeout: 30_000 })
      expect(lines).toContain('checked')
      expect(lines).not.toContain('20001')
    },
    { isChecked: line => line === 'checked' },
  )
})
