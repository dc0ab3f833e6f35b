/** Tests which lines of a service's output a diagnosis shows. */
import { afterEach, expect, it } from 'vitest'
import { errorLines } from '../../../src/init/doctor/whole-error.ts'
import { addSecret, forgetSecrets } from '../../../src/base/secrets/secrets.ts'

afterEach(forgetSecrets)

const ended = (...output: readonly string[]) => errorLines({ output: [...output], end: 'exit code 1' })
const calls = (count: number) =>
  Array.from({ length: count }, (_, at) => `\tat org.library.Class.call${'x'.repeat(at)}()`)

it('keeps the causes of an exception of the JVM, without the outer calls', () => {
  const error = 'ERROR Application run failed'
  const cause = 'Caused by: java.lang.IllegalStateException: no host'
  const lines = ended('INFO Starting', error, ...calls(80), cause, ...calls(40), '\t... 12 more')
  expect(lines).toEqual([error, calls(1)[0], cause])
})

it("keeps the project's frames of a traceback, and the lines after its exception", () => {
  const own = ['Traceback (most recent call last):', '  File "/app/main.py", line 3, in <module>', '    Settings()']
  const library = ['  File "/app/.venv/lib/python3.11/site-packages/pydantic/main.py", line 9', '    validate()']
  const error = ['pydantic.ValidationError: 1 validation error', 'kafka_topic', '  Field required']
  expect(ended('starting', ...own, ...library, ...error)).toEqual([...own, ...error])
})

it('shows the end of a process that has logged no error, and masks it', () => {
  addSecret({ name: 'TOKEN', value: 'hunter2-of-parcels', source: 'environment' })
  expect(ended('panic: bad token hunter2-of-parcels').join()).toMatch(/^panic: (?!.*hunter2)/)
})
