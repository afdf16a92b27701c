// The end of the cluster, and the store's own unit.
import type { Vm } from '../vm.ts'
import { ADDRESSES, onBoth } from './machines.ts'
import type { PairStep } from './step.ts'

/**
 * A node's traces in the output of host-state.sh. The other steps have changed the hosts too, so
 * only `test/e2e/vm/run.sh life-cycle` compares all of that output.
 */
const TRACES = [
  /^(link|mount|cgroup|unit): .*(keelson|kube|cni|cri-)/,
  /^(address|route): .*(10\.244\.|169\.254\.|\b10[78]:)/,
  /^process: (keelson|node|MainThread|containerd-shim|httpd)/,
  /^rule: table \w+ keelson/,
  /^file: \/((etc|run)\/keelson|var\/(lib|log)\/(keelson|kubelet|pods|containers|cni))\b/,
  /^file: \/etc\/systemd\/.*(keelson|cri-)/,
]

async function tracesOn(vm: Vm): Promise<string[]> {
  const lines = (await vm.run('bash /mnt/host-state.sh')).split('\n')
  return lines.filter((line) => TRACES.some((trace) => trace.test(line)))
}

export const RESET: PairStep = {
  name: 'reset',
  title: 'reset leaves no trace of the node, and the hosts reach each other',
  run: (t, pair) =>
    onBoth(pair, async (vm, name) => {
      const before = await tracesOn(vm)
      t.ok(
        TRACES.every((trace) => before.some((line) => trace.test(line))),
        'a node leaves each kind of trace',
      )
      await vm.run('keelson reset --yes')
      t.strictSame(await tracesOn(vm), [], name)
      await vm.run(`busybox ping -c1 ${name === 'm1' ? ADDRESSES.m2 : ADDRESSES.m1}`)
    }),
}

export const UNIT: PairStep = {
  name: 'unit',
  title: 'cluster-scripts/keelson.service serves TLS, and starts again after a kill',
  async run(t, { m2 }) {
    const url = 'https://127.0.0.1:2379'
    const client = `--endpoints ${url} --cacert /etc/keelson/store.crt`
    // These are the steps in the unit's header.
    const value = await m2.run(`useradd --system keelson; mkdir /etc/keelson; cd /etc/keelson
      openssl req -x509 -newkey ed25519 -noenc -subj /CN=store -keyout store.key -out store.crt \\
        -addext subjectAltName=IP:127.0.0.1
      chown keelson store.key
      printf 'ETCD_%s\\n' {LISTEN,ADVERTISE}_CLIENT_URLS=${url} \\
        KEY_FILE=$PWD/store.key CERT_FILE=$PWD/store.crt >/etc/default/keelson
      cp /mnt/keelson.service /etc/systemd/system/
      systemctl daemon-reload; timeout 100 systemctl start keelson
      keelson put greeting hello ${client} >&2
      systemctl kill --signal=KILL keelson
      retry keelson get greeting --print-value-only ${client}`)
    t.equal(value, 'hello')
    t.equal(await m2.run('ps -o user= -p $(systemctl show -P MainPID keelson)'), 'keelson')
    await m2.run(`systemctl stop keelson; systemctl clean --what=state keelson; userdel keelson
      rm -r /etc/systemd/system/keelson.service /etc/keelson /etc/default/keelson
      systemctl daemon-reload`)
  },
}
