/**
 * The program of the process that `warm-process.ts` starts: `node warm-main.mjs MAIN`. It runs a command for each
 * message, by importing MAIN with a new query string. It is JavaScript because a loader for TypeScript would also load
 * the users' files, which the product has to do itself.
 */
import { channel } from 'node:diagnostics_channel'
import { createRequire } from 'node:module'
import { sep } from 'node:path'
import { setImmediate } from 'node:timers/promises'
import { pathToFileURL } from 'node:url'
import { isDeepStrictEqual } from 'node:util'
import { setFlagsFromString } from 'node:v8'

const main = pathToFileURL(process.argv[2])
const { isMaskingUsed } = await import(new URL('../base/secrets/secrets.js', main))
const { cache } = createRequire(main)
const streams = [process.stdout, process.stderr]
const writeToAll = text => Promise.all(streams.map(stream => new Promise(resolve => stream.write(text, resolve))))

/** The state by which a command could affect later ones. */
const state = () => ({
  // Every run of a user's service or workload uses masking, so this also stands for the caches of their files.
  isMaskingUsed: isMaskingUsed(),
  hasLoadedConfig: Object.keys(cache).some(file => file.includes(`${sep}jiti${sep}`)),
  env: { ...process.env, NODE_COMPILE_CACHE: undefined },
  listeners: ['SIGINT', 'SIGTERM', 'SIGHUP', 'exit'].map(event => process.listenerCount(event)),
  timersAndHandles: process.getActiveResourcesInfo().sort(),
})

let initialState

// The parent asserts the rules of stories. It gets only what they need, because a timeline is large.
const stories = []
channel('kafka-trial:story').subscribe(({ story, input: { finding, timeline, inputs, causes = [], isMinimal } }) => {
  if (finding === undefined) return
  const isNeeded = ([at, { kind }]) => kind === 'fault' || story.some(({ event, end }) => event === at || end === at)
  const events = Object.fromEntries([...timeline.events.entries()].filter(isNeeded))
  // The evidence of a user's check may contain itself.
  const evidence = finding.isUsers && !finding.isBuiltIn ? null : finding.evidence
  const proofs = causes.map(({ cause, proof }) => ({ cause, proof }))
  stories.push({ story, events, input: { finding: { ...finding, evidence }, inputs, causes: proofs, isMinimal } })
})

process.on('disconnect', () => process.exit())
process.on('message', async message => {
  if (message === 'exit') process.exit()
  const { cwd, args, endMarker } = message
  // A command must be able to notice that nothing is left to wait for.
  process.channel.unref()
  await setImmediate()
  initialState ??= state()
  // A short campaign changes these flags.
  for (const flag of process.execArgv) setFlagsFromString(flag)
  process.chdir(cwd)
  process.argv.splice(2, Infinity, ...args)
  process.exitCode = undefined
  // Node's own exit code for a program that ends while it awaits something.
  const unsettled = () => (process.exitCode ??= 13)
  process.on('exit', unsettled)
  // The query appears in printed stacks, so it must differ from the marker.
  await import(`${main}?command=${endMarker.slice(1)}`)
  process.off('exit', unsettled)
  await writeToAll('')
  await setImmediate()
  // Sockets that the command has closed disappear only in the next turn of the event loop.
  await setImmediate()
  const isReusable = isDeepStrictEqual(state(), initialState)
  process.channel.ref()
  await new Promise(resolve => process.send(stories.splice(0), resolve))
  await writeToAll(`${endMarker}${JSON.stringify({ code: process.exitCode, isReusable })}${endMarker}`)
})
