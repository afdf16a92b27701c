// The end of the cluster, and what needs machines without one.
import { addedLines } from '../host-state.ts'
import { onBoth } from './machines.ts'
import type { PairStep } from './step.ts'

const reset: PairStep = {
  name: 'reset',
  title: 'reset leaves each host as it was',
  run: (t, pair) =>
    onBoth(pair, async (vm, name) => {
      await vm.run('keelson reset --yes')
      const before = await vm.run('cat /var/log/notes/before')
      const after = await vm.run('bash /mnt/host-state.sh')
      t.strictSame(addedLines(before, after), [], `nothing is left on ${name}`)
      t.strictSame(addedLines(after, before), [], `nothing is missing on ${name}`)
    }),
}

const unit: PairStep = {
  name: 'unit',
  title: 'cluster-scripts/keelson.service runs a store, and starts it again after a kill',
  async run(t, { m2 }) {
    const value = await m2.run(`cp /mnt/keelson.service /etc/systemd/system/
      systemctl daemon-reload; systemctl start keelson; keelson put greeting hello >&2
      systemctl kill --signal=KILL keelson
      retry keelson get greeting --print-value-only`)
    t.equal(value, 'hello')
    t.equal(await m2.run('ps -o user= -p $(systemctl show -P MainPID keelson)'), 'keelson')
    await m2.run(`systemctl stop keelson; systemctl clean --what=state keelson
      rm /etc/systemd/system/keelson.service; systemctl daemon-reload`)
  },
}

/** The steps that follow `reset` need it. */
export const RESET: readonly PairStep[] = [reset, unit]
