import { unlessThrown } from '../../../base/index.ts'
import type { CtlCommand } from '../command.ts'
import { typedName } from './flags.ts'
import { findFlag, parse } from './parse.ts'

/** A completion candidate and its description. */
export interface CompletionCandidate {
  readonly word: string
  readonly about: string
}

/** Completes the last of `words`. An empty result leaves completion to the shell. */
export function complete(
  program: CtlCommand,
  words: readonly string[],
): readonly CompletionCandidate[] {
  const last = words.at(-1) ?? ''
  const [, flag] = /^(--[^=]+)=/.exec(last) ?? []
  if (flag !== undefined) {
    const split = [...words.slice(0, -1), flag, last.slice(flag.length + 1)]
    return complete(program, split).map(({ word, about }) => ({ word: `${flag}=${word}`, about }))
  }
  return wordsFor(program, words.slice(0, -1), last)
}

function wordsFor(
  program: CtlCommand,
  before: readonly string[],
  begun: string,
): readonly CompletionCandidate[] {
  const found = before.includes('--') ? [] : candidates(program, before, begun)
  return found.filter(({ word }) => word.startsWith(begun))
}

function candidates(
  program: CtlCommand,
  before: readonly string[],
  begun: string,
): readonly CompletionCandidate[] {
  const [, name = ''] = /^--([^=]+)$/.exec(before.at(-1) ?? '') ?? []
  const [, letter = ''] = /^-([^-])$/.exec(before.at(-1) ?? '') ?? []
  const path = pathOf(program, name + letter === '' ? before : before.slice(0, -1))
  const [, asked] =
    (name + letter === '' ? undefined : findFlag(path, name || undefined, letter)) ?? []
  if (asked !== undefined && asked.kind !== 'bool') {
    return (asked.choices ?? []).map((word) => ({ word, about: '' }))
  }
  if (begun.startsWith('-')) {
    const flags = path.toReversed().flatMap((command) => Object.entries(command.flags))
    return flags.map(([name, flag]) => ({ word: `--${typedName(name, flag)}`, about: flag.about }))
  }
  const children = path.at(-1)?.children ?? []
  return children
    .filter(({ hidden }) => hidden !== true)
    .map(({ name: word, about }) => ({ word, about }))
}

/** The command path that the words name, or only the root if they do not parse. */
function pathOf(program: CtlCommand, words: readonly string[]): readonly CtlCommand[] {
  return unlessThrown(() => parse(program, words).path) ?? [program]
}
