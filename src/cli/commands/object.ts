import { Command } from 'commander'
import { printable } from '../../base/index.ts'
import type { ClusterSelectionFlags } from '../../kube/control-plane/process/remote-deps.ts'
import { CONTROL_PLANE_SETTINGS } from '../../kube/settings/control-plane.ts'
import { readAddress, readNodeName, want } from '../../base/settings/kinds.ts'
import { OBJECT_SERVE_SETTINGS } from '../../kube/settings/object-serve.ts'
import { NODES_MAX } from '../../local/up/settings.ts'
import { between, directory, httpsUrl, parser } from '../flags/read-argument.ts'
import { withSettings } from '../flags/setting-options.ts'

/** A node's name is also a label value, which has at most 63 characters. */
const PREFIX_LENGTH_MAX = 59

// The actions import what they need, because every command loads this file.
const clients = () => import('../../kube/control-plane/process/clients.ts')

/** `keelson object`: the parts of Kubernetes as separate processes. */
export function objectCommand(): Command {
  return new Command('object')
    .description(
      'run the Kubernetes API, controllers, scheduler or simulated nodes as a separate process',
    )
    .addCommand(serveCommand())
    .addCommand(controllersCommand())
    .addCommand(schedulerCommand())
    .addCommand(nodesCommand())
    .addCommand(fakeNodeCommand())
    .addCommand(nodeKubeconfigCommand())
}

function serveCommand(): Command {
  const command = new Command('serve').description(
    'serve the Kubernetes API over a separate etcd or Keelson cluster',
  )
  return withSettings(command, OBJECT_SERVE_SETTINGS, async (settings) => {
    await (await import('../../kube/control-plane/process/serve-alone.ts')).serveAlone(settings)
  })
}

function controllersCommand(): Command {
  const command = clientCommand(
    'controllers',
    "run Keelson's controllers against any Kubernetes cluster",
  )
  const { controllers } = CONTROL_PLANE_SETTINGS
  return withSettings(command, { controllers }, async (settings) => {
    await (await clients()).runControllersAlone(command.opts(), settings.controllers)
  })
}

function schedulerCommand(): Command {
  return clientCommand(
    'scheduler',
    "run Keelson's scheduler against any Kubernetes cluster",
  ).action(async (flags: ClusterSelectionFlags) => (await clients()).runSchedulerAlone(flags))
}

function nodesCommand(): Command {
  return clientCommand(
    'nodes',
    'run simulated nodes, which execute nothing, against any Kubernetes cluster',
  )
    .option('--count <count>', 'number of nodes', between(1, NODES_MAX), 1)
    .option(
      '--prefix <prefix>',
      'start of the node names, which end in 1, 2, ...',
      parser(nodePrefix),
      'node-',
    )
    .action(async (flags: ClusterSelectionFlags & { count: number; prefix: string }) => {
      await (await clients()).runNodesAlone(flags, flags.prefix, flags.count)
    })
}

function fakeNodeCommand(): Command {
  return clientCommand(
    'fake-node',
    'register a node that reports pods as running without starting containers',
  )
    .option('--name <name>', 'name of the node', 'fake')
    .action(async (flags: ClusterSelectionFlags & { name: string }) => {
      await (
        await clients()
      ).runFakeNodeAlone(flags, flags.name, (url) => {
        console.log(printable(`node ${flags.name} takes pods from ${url}; Ctrl-C stops it`))
      })
    })
}

function nodeKubeconfigCommand(): Command {
  return new Command('kubeconfig')
    .description('print the kubeconfig of a node, for keelson agent; it has the rights of a node')
    .requiredOption('--node <name>', 'name of the node', parser(readNodeName))
    .requiredOption(
      '--address <ip>',
      'address at which the API server reaches the node',
      parser(readAddress),
    )
    .requiredOption('--server <url>', 'URL at which the node reaches the API server', httpsUrl)
    .requiredOption('--object-keys-dir <dir>', "directory of the API server's CA", directory)
    .action(async (flags: Record<'node' | 'address' | 'server' | 'objectKeysDir', string>) => {
      const { node: name, address, server, objectKeysDir: keysDir } = flags
      const { issueForNode } = await import('../../machines/certificates/kubeconfigs.ts')
      process.stdout.write(await issueForNode({ keysDir, server, name, address }))
    })
}

function clientCommand(name: string, description: string): Command {
  return new Command(name)
    .description(description)
    .option('--kubeconfig <file>', 'kubeconfig file (default: $KUBECONFIG, or ~/.kube/config)')
    .option('--context <name>', 'kubeconfig context (default: the current context)')
}

/** The start of node names must be valid once a number follows. */
function nodePrefix(text: string): string {
  if (text.length <= PREFIX_LENGTH_MAX && /^[a-z0-9][-a-z0-9]*$/.test(text)) return text
  return want(`at most ${PREFIX_LENGTH_MAX} lower-case letters, digits and dashes, such as node-`)
}
