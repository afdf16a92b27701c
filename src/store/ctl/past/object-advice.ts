import { keyText } from './key-text.ts'
import { shellWord } from './shell-word.ts'

/** Says why a key or a prefix is not rewound, and names the command for its object. */
export function objectAdvice(
  key: Uint8Array,
  to: string,
  target: readonly string[] = ['KIND/NAME', '-n', 'NAMESPACE'],
): string {
  const command = ['keelson', 'rewind', ...target, '--to', to]
  return (
    `nothing was changed: ${keyText(key)} belongs to Kubernetes, whose API and controllers must ` +
    'see each change\nChoose a prefix without such keys. To rewind Kubernetes objects, run: ' +
    command.map(shellWord).join(' ')
  )
}
