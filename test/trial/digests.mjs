/**
 * Runs trials from the compiled code in a separate process: takes `seed:workload` arguments and prints their digests
 * as JSON.
 */
import { DEFAULT_GENERATE_OPTIONS, generatePlan, runPlan, WORKLOADS } from '../../dist/bench/for-scripts.js'

const results = process.argv.slice(2).map(argument => {
  const [seed, name] = argument.split(':')
  const workload = WORKLOADS.find(one => one.name === name)
  const { digests, checkpoints, verdict } = runPlan(
    generatePlan(seed, { ...DEFAULT_GENERATE_OPTIONS, workload: name }, workload),
    workload,
  )
  return { digests, checkpoints, verdict }
})
console.log(JSON.stringify(results))
