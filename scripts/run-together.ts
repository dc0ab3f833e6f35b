/** Runs the named scripts of package.json at the same time, because each of them keeps only one processor busy. */
import { spawn } from 'node:child_process'

for (const script of process.argv.slice(2))
  spawn(`npm run --silent ${script}`, { shell: true, stdio: 'inherit' }).on('exit', code => {
    if (code !== 0) process.exitCode = code ?? 1
  })
