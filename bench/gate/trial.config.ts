/** Has a workload for each program of `npm run bench:gate`, so that `trial run NAME` works in this folder. */
import { defineConfig } from 'kafka-trial'
import { PLAIN, workloadOf } from './program.ts'
import { PROGRAMS } from './programs.ts'

export default defineConfig({ workloads: PROGRAMS.map(program => workloadOf(program, Boolean(process.env[PLAIN]))) })
