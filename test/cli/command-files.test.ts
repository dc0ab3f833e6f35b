/** Tests which files of a real process `--watch` looks at. */
import { relative } from 'node:path'
import { afterAll, expect, it } from 'vitest'
import { commandFiles } from '../../src/cli/watch/command-files.ts'
import { commandOf } from '../../src/service/hosting/workload/command-workload.ts'
import { serviceIn } from '../../src/service/hosting/workload/define-service.ts'
import { folderWith } from './project-folder.ts'
import { removeFolders } from './run-cli.ts'
import { ofCommand } from '../workloads/of-kind.ts'

afterAll(removeFolders)

it('watches the output of a build, also outside the folder of the definition', () => {
  const files = ['app/dist/lib.js', 'app/dist/main.js', 'app/src/main.ts', 'app/tool.jar', 'trial/schema.sql']
  const root = folderWith(Object.fromEntries([...files, 'app/run.log'].map(file => [file, ''])))
  const workload = ofCommand(
    serviceIn(`${root}/trial`, {
      name: 'app',
      cwd: '../app',
      command: ['node', 'dist/main.js', 'tool.jar'],
    }),
  )
  expect([...commandFiles(commandOf(workload))].map(file => relative(root, file)).sort()).toEqual(files)
})
