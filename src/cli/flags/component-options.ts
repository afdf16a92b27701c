import { InvalidArgumentError, Option } from 'commander'
import { errorText } from '../../base/index.ts'
import type { Controller } from '../../kube/client/runner/controller.ts'

/** The help of `--controllers`. */
export const CONTROLLERS_HELP =
  'Kubernetes controllers to run: * for all, NAME to add one, -NAME to leave one out, ' +
  'or an empty list for none'

/** The help of `--addons`. */
export const ADDONS_HELP =
  'Kubernetes add-ons to offer: * for all, NAME to add one, -NAME to leave one out, or none'

/** `--controllers`, which takes a comma-separated list as kube-controller-manager's flag does. */
export function controllersOption(): Option {
  return new Option('--controllers <list>', CONTROLLERS_HELP).argParser(split).default(['*'], '*')
}

/** `--addons`, which takes such a list too. */
export function addonsOption(): Option {
  return new Option('--addons <list>', ADDONS_HELP).argParser(split).default(['*'], '*')
}

function split(text: string): readonly string[] {
  return text
    .split(',')
    .map((entry) => entry.trim())
    .filter((entry) => entry !== '')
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

/** Rejects for an unknown name, in a process that runs neither. The defaults load nothing. */
export async function checkComponents(
  controllers: readonly string[],
  addons: readonly string[],
): Promise<undefined> {
  if (controllers.some((entry) => entry !== '*')) await loadControllers(controllers)
  if (addons.every((entry) => entry === '*' || entry === 'none')) return
  const { selectAddons } = await import('../../kube/control-plane/controller-selection.ts')
  try {
    selectAddons(addons)
  } catch (error) {
    throw new InvalidArgumentError(`--addons: ${errorText(error)}`)
  }
}
