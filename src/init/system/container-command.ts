/**
 * Works out the command that Docker would run for a service of a compose file, from that file and the Dockerfile.
 * `trial init` uses the command to tell which program of the project a container starts.
 */
import { posix } from 'node:path'
import type { ComposeService } from '../../formats/compose-services.ts'
import { shellWords } from '../../formats/shell-words.ts'
import { execWordsOf, instructionsIn } from '../parsers/dockerfile.ts'
import type { Project } from '../project/project.ts'

interface Stage {
  readonly name: string | undefined
  entrypoint: readonly string[]
  /** The stage's CMD, or undefined if the stage does not set one itself. */
  command: readonly string[] | undefined
  inheritedCommand: readonly string[]
}

function stagesIn(dockerfile: string): readonly Stage[] {
  const stages: Stage[] = []
  for (const instruction of instructionsIn(dockerfile)) {
    const { keyword, rest } = instruction
    const words = (): readonly string[] => execWordsOf(instruction) ?? shellWords(rest)
    const stage = stages.at(-1)
    if (keyword === 'FROM') {
      const [image, , name] = shellWords(rest.toLowerCase())
      const base = stages.find(one => one.name === image)
      const inheritedCommand = base?.command ?? base?.inheritedCommand ?? []
      stages.push({ name, entrypoint: base?.entrypoint ?? [], command: undefined, inheritedCommand })
    } else if (stage !== undefined && keyword === 'CMD') stage.command = words()
    else if (stage !== undefined && keyword === 'ENTRYPOINT') {
      stage.entrypoint = words()
      stage.inheritedCommand = []
    }
  }
  return stages
}

/** Returns the entry point followed by the command. Those of a base image from a registry are not known. */
export function startWordsOf({ words, build }: ComposeService, project: Project): readonly string[] {
  // An `entrypoint` in the compose file also clears the command of the image.
  if (words.entrypoint !== undefined) return [...words.entrypoint, ...(words.command ?? [])]
  const stages = stagesIn((build && project.text(posix.normalize(build.dockerfile))) ?? '')
  const target = build?.target?.toLowerCase()
  const stage = stages.findLast(({ name }) => target === undefined || name === target)
  return [...(stage?.entrypoint ?? []), ...(words.command ?? stage?.command ?? stage?.inheritedCommand ?? [])]
}
