/** Tests what `trial check` writes where: the page, JSON, and the order that explains a history. */
import { readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, describe, expect, it } from 'vitest'
import { CYCLE, KNOSSOS, STALE } from '../histories.ts'
import { emptyFolder, removeFolders, trial, trials } from '../run-cli.ts'
import { LONG } from '../../long.ts'

afterAll(removeFolders)

describe('trial check', () => {
  it('writes a page, and prints JSON', LONG, async () => {
    const cwd = emptyFolder()
    writeFileSync(join(cwd, 'stale.jsonl'), STALE.replaceAll('"value":2', '"value":"<script>"'))
    writeFileSync(join(cwd, 'cycle.edn'), CYCLE)
    const [stale, cycle] = await trials([
      {
        cwd,
        args: ['check', 'stale.jsonl', '--model', 'register', '--reporter', 'html=stale.html', '--reporter', 'json'],
      },
      {
        cwd,
        args: [
          'check',
          'cycle.edn',
          '--checkers',
          'list-append',
          '--reporter',
          'html=cycle.html',
          '--reporter',
          'json',
        ],
      },
    ])
    expect(JSON.parse(stale!.stdout)).toMatchObject({
      verdict: 'invalid',
      operations: 3,
      model: 'register',
      results: [{ checker: 'linearizable', counts: { nonlinearizable: 1 } }],
    })
    expect(JSON.parse(cycle!.stdout)).toMatchObject({ verdict: 'invalid', results: [{ checker: 'list-append' }] })
    expect(readFileSync(join(cwd, 'stale.html'), 'utf8')).toMatch(/<svg[\s\S]*class="bar impossible ok"/)
    expect(readFileSync(join(cwd, 'stale.html'), 'utf8')).toContain('write &lt;script&gt;')
    expect(readFileSync(join(cwd, 'cycle.html'), 'utf8')).toMatch(/<g class="edge ww">/)
  })

  it('keeps an order that nobody asked for out of standard output, also for a call that never ended', async () => {
    const cwd = emptyFolder()
    writeFileSync(join(cwd, 'open.edn'), KNOSSOS.replace('READ', '4'))
    expect(await trial(cwd, 'check', 'open.edn', '--model', 'cas-register')).toMatchObject({
      code: 0,
      stdout: 'valid: 3 operations, model cas-register\n',
      stderr: expect.stringContaining('An order that explains every response:'),
    })
  })
})
