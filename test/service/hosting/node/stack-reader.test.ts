import { expect, it, onTestFinished } from 'vitest'
import { Mounts } from '../../../../src/service/hosting/node/mounts.ts'
import { prepareStacks } from '../../../../src/service/hosting/node/stacks.ts'
import { callingStack } from '../../../../workloads/user/scripts/user-place.ts'

it('reports the stack of an error, but not the one in which the harness looks for a line', () => {
  const { prepareStackTrace } = Error
  onTestFinished(() => void (Error.prepareStackTrace = prepareStackTrace))
  const titles: string[] = []
  const owner = { mounts: new Mounts(process.cwd()), formatStack: undefined }
  prepareStacks(
    () => owner,
    title => void titles.push(title),
  )
  const stacks = [callingStack(), new RangeError('too late').stack]
  expect([stacks.map(stack => typeof stack), titles]).toEqual([['string', 'string'], ['RangeError: too late']])
})
