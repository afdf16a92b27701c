import { Command } from 'commander'
import { errorText } from '../../base/index.ts'
import { AGENT_SETTINGS } from '../../kube/settings/node.ts'
import { withSettings } from '../flags/setting-options.ts'
import { rootCommand, runCommand, withCommands } from '../run-command.ts'

/** Runs `keelson agent` without loading the other commands, which would stay in its memory. */
export function runAgentCommand(args: readonly string[]): Promise<number> {
  return runCommand(withCommands(rootCommand(), [agentCommand()]), args, errorText)
}

/** `keelson agent`: makes this machine a node. */
export function agentCommand(): Command {
  const command = new Command('agent').description(
    "run pods on this machine's containerd, as a node of any Kubernetes cluster",
  )
  return withSettings(command, AGENT_SETTINGS, async (settings) => {
    const { upMachineDir, kubeconfig } = settings
    // Imported late, because every command loads this file.
    if (upMachineDir === undefined || kubeconfig !== undefined) {
      return (await import('../../machines/agent/run-agent.ts')).runAgent(settings)
    }
    return (await import('../../local/up/nodes/up-agent.ts')).runUpAgent(upMachineDir, settings)
  })
}
