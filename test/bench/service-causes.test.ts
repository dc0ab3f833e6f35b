/** The parts of `npm run bench:detection:services -- --causes` that need no replay. */
import { existsSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { runInNewContext } from 'node:vm'
import { expect, test } from 'vitest'
import { FAULTY_SERVICES } from '../../bench/detect/faulty-services.ts'
import { truthOf } from '../../bench/detect/service-causes.ts'
import { linesOf, OTHER_WORDS, reworded } from '../../bench/detect/service-source.ts'
import { PACKAGE } from '../../src/base/package-folder.ts'

test.each(FAULTY_SERVICES)('$name has a plan, and its mistake stays in place when it is reworded', service => {
  const { name, folder, file, mistake } = service
  const text = readFileSync(join(folder, file), 'utf8')
  expect(existsSync(join(PACKAGE, 'bench/detect/plans', `${name}.token`))).toBe(true)
  expect(linesOf(mistake, file, reworded(file, text))).toEqual(linesOf(mistake, file, text))
})

test('the lines of a mistake are those of its innermost statement', () => {
  const text = 'function save() {\n  begin()\n  query(\n    "UPDATE",\n  )\n}\n'
  expect(linesOf('UPDATE', 'main.js', text)).toEqual([3, 5])
  expect(() => linesOf('DELETE', 'main.js', text)).toThrow('DELETE')
  expect(() => linesOf('()', 'main.js', text)).toThrow('()')
})

test('reworded messages keep their ids and level, and errors keep their fields', () => {
  const text = `const error = Object.assign(new RangeError('refused order-7'), { code: 53300 })
    try { throw error } catch ({ name, code, message }) { seen.push(name, code, message) }
    console.warn('refused order-8')`
  const seen: unknown[] = []
  runInNewContext(reworded('main.js', text), { seen, console: { warn: (line: string) => seen.push(line) } })
  const message = (id: string): unknown => expect.stringMatching(`^${OTHER_WORDS}.* ${id}$`)
  expect(seen).toEqual(['RangeError', 53300, message('order-7'), message('order-8')])
  expect(seen.join(' ')).not.toContain('refused')
})

test('one false cause makes a report false, and a symptom is no cause', () => {
  const wallet = FAULTY_SERVICES.find(({ name }) => name === 'wallet')!
  expect(truthOf(['lost-update'], wallet)).toBe('true')
  expect(truthOf(['lost-update', 'dual-write'], wallet)).toBe('false')
  expect(truthOf(['overwritten'], wallet)).toBe('absent')
})
