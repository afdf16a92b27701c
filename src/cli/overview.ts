/** `keelson --help`: the commands in the order of their use. It fits 80 columns and 24 lines. */
export const OVERVIEW = `Usage: keelson [options] <command>

Try it on this computer:
  up           start etcd and Kubernetes here; Ctrl-C or keelson down stops them
  kubectl      run kubectl with this cluster's kubeconfig
  get|put|del  read and write keys; all of etcdctl's commands work
Run it on your machines, as root:
  doctor       check whether this host can run a node
  init         start the first machine; with --install, as a service
  token        print a join command for another machine, with token create
  join         join this machine to a cluster
Day to day:
  status|top   check members, nodes and backups; top --clients shows the load
  console      see and change the cluster in a browser
  plan|why     preview a change; find the cause of a fault
  settings     show and change the settings of all machines
  upgrade      restart this machine with a new version
Keep your data:
  backup       back up the store, the private keys and the volumes now
  restore      restore a cluster, a namespace or a volume from a backup
  rewind       undo a change or a deletion of keys or of Kubernetes objects
  move         take over from a running etcd, while its clients keep running
keelson help COMMAND shows flags and examples; keelson help all lists commands.
`
