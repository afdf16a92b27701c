// Mistakes in a container's command and args.
import { shellLine } from '../../../../base/index.ts'
import type { Container } from '../../../api/generated/core.ts'
import { noting } from '../commands.ts'
import { findingOf, type TracedFinding } from '../finding.ts'
import { fixOf } from '../fixes/kinds.ts'
import { changeContainer, type ContainerUnderDiagnosis } from './origin.ts'

const SHELL = /(^|\/)(ba|a|da|z)?sh$/
const OPERATOR = /^(&&|\|\|?|;|>>?|<)$/

export function wordsOf({ command = [], args = [] }: Container): readonly string[] {
  return [...command, ...args]
}

/** A command line whose form alone shows that it cannot do what its author meant. */
export function malformedCommand(subject: ContainerUnderDiagnosis): TracedFinding | undefined {
  const { name, command } = subject.container
  const words = wordsOf(subject.container)
  const [program = '', second = '', third = '', fourth] = words
  const wrong = (problem: string): TracedFinding =>
    findingOf('ArgumentsWrong', `The container ${name} ${problem}.`)
  if (!SHELL.test(program)) {
    const operator = command && words.find((word) => OPERATOR.test(word))
    if (!operator || words.includes('-exec')) return undefined
    return wrong(
      `passes ${operator} to ${program} as an argument, because no shell runs its command`,
    )
  }
  if (/^[^-].*\s/.test(second)) {
    return wrong(`runs ${program} without -c, so the shell treats the script as a file name`)
  }
  if (second !== '-c' || fourth === undefined || /^--$|\$\{?[\d@*]/.test(third)) return undefined
  return wrong(`has several arguments after ${program} -c, but the shell runs only the first`)
}

function scriptOf(words: readonly string[]): string {
  return words.map((word) => (OPERATOR.test(word) ? word : shellLine([word]))).join(' ')
}

/** Explains a program that the runtime does not find. */
export function absentProgram(
  { origin, container }: ContainerUnderDiagnosis,
  program: string,
): TracedFinding {
  const [first, ...rest] = wordsOf(container)
  const code = 'CommandNotFound'
  const message = `The image ${container.image} has no command ${program}.`
  if (first !== program) return findingOf(code, message)
  if (program.startsWith('-')) {
    return findingOf(
      code,
      `${message} The command line must begin with a program, and command replaces the image's entrypoint.`,
    )
  }
  if (/\s/.test(program)) {
    const command = ['sh', '-c', `${program} ${scriptOf(rest)}`.trim()]
    return findingOf(
      code,
      `${message} The first list item is used as the name of the program, including its spaces.`,
      {
        fix: fixOf(
          'runInShell',
          noting(
            changeContainer(origin, container, { command, args: null }),
            'This needs sh in the image.',
          ),
        ),
      },
    )
  }
  const isBuiltIn = /^(cd|export|source|while|for)$/.test(program)
  return findingOf(code, isBuiltIn ? `${message} Only a shell knows that word.` : message)
}
