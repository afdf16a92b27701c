import { Command } from 'commander'
import { errorText } from '../../base/index.ts'
import { splitList } from '../../base/settings/kinds.ts'
import { KUBE_APISERVER_SETTINGS } from '../../kube/settings/kube-apiserver.ts'
import { directory } from '../flags/read-argument.ts'
import { withSettings } from '../flags/setting-options.ts'
import { show, type OutputFormatFlag } from '../printer.ts'
import { runCommand } from '../run-command.ts'

/** `keelson envtest`: programs for the tests of a Go project. */
export function envtestCommand(): Command {
  const command = new Command('envtest')
    .summary("create a KUBEBUILDER_ASSETS folder for Go's envtest")
    .description(
      "Write an etcd and a kube-apiserver that run Keelson into a folder, and print the folder's " +
        'path for KUBEBUILDER_ASSETS.',
    )
    .argument('<dir>', 'the folder; it is created if it is missing', directory)
    .option(
      '--controllers <list>',
      'controllers to run beside the API, such as garbagecollector,namespace (default: none)',
      (text, earlier: readonly string[] | undefined) => splitList(text, earlier),
    )
  return command.action(async (dir: string, flags: { controllers?: readonly string[] }) => {
    const { writeAssets } = await import('../../local/envtest/assets.ts')
    const assets = await writeAssets(dir, flags.controllers ?? [])
    if (!assets.programs.includes('kubectl')) {
      console.error('warning: there is no kubectl on PATH, so tests that run it will fail')
    }
    const { output } = command.optsWithGlobals<OutputFormatFlag>()
    await show({ json: assets, head: ['KUBEBUILDER_ASSETS'], rows: [[assets.dir]] }, output)
  })
}

/** Runs the `kube-apiserver` of such a folder, and resolves with its exit status. */
export function runKubeApiserver(args: readonly string[]): Promise<number> {
  const command = new Command('kube-apiserver')
    .description(
      "Keelson's Kubernetes API for envtest. Flags not listed here are ignored with a warning.",
    )
    .exitOverride()
    .allowUnknownOption()
    .allowExcessArguments()
  withSettings(command, KUBE_APISERVER_SETTINGS, async (settings, ...others) => {
    const { serveAsKubeApiserver } = await import('../../local/envtest/kube-apiserver.ts')
    await serveAsKubeApiserver(settings, others)
  })
  return runCommand(command, args, errorText)
}
