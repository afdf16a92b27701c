import type { CtlCommand } from '../command.ts'

/**
 * The warning for arguments that a command ignores, as etcdctl's does. It does not
 * repeat them, because they may be the rest of a password.
 */
export function ignoredWordsWarning(
  { name, argumentsMax = Infinity, ignoredWordsHint }: CtlCommand,
  args: readonly string[],
): string | undefined {
  const count = args.length - argumentsMax
  if (count <= 0) return undefined
  const ignored = count === 1 ? 'its last argument' : `its last ${count} arguments`
  const hint = ignoredWordsHint ?? 'It takes only flags, such as --endpoints HOST:PORT.'
  return `Warning: ${name} ignores ${ignored}. ${hint}\n`
}
