import { InvalidArgumentError, Option } from 'commander'
import { errorText } from '../../base/index.ts'
import type { Controller } from '../../kube/client/runner/controller.ts'

/** The help of `--controllers`. */
export const CONTROLLERS_HELP =
  'Kubernetes controllers to run: * for all, NAME to add one, -NAME to leave one out, ' +
  'or an empty list for none'

/** `--controllers`, which takes a comma-separated list as kube-controller-manager's flag does. */
export function controllersOption(): Option {
  const split = (text: string): readonly string[] =>
    text
      .split(',')
      .map((entry) => entry.trim())
      .filter((entry) => entry !== '')
  return new Option('--controllers <list>', CONTROLLERS_HELP).argParser(split).default(['*'], '*')
}

/** `--no-scheduler`. */
export function noSchedulerOption(): Option {
  return new Option('--no-scheduler', 'do not run the Kubernetes scheduler')
}

/** Loads the controllers and chooses among them. Rejects with a usage error for an unknown name. */
export async function loadControllers(entries: readonly string[]): Promise<readonly Controller[]> {
  const { selectControllers } = await import('../../kube/control-plane/controller-selection.ts')
  try {
    return selectControllers(entries)
  } catch (error) {
    throw new InvalidArgumentError(`--controllers: ${errorText(error)}`)
  }
}

/** Like {@link loadControllers}, for a process that runs none itself. The default loads nothing. */
export async function checkControllers(entries: readonly string[]): Promise<undefined> {
  if (entries.some((entry) => entry !== '*')) await loadControllers(entries)
}
