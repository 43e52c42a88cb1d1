import type { LabNode } from '../../lab';

const unit = 'reload-loop';

/** Reloads systemd on these nodes again and again, as configuration management and packages do. Returns a function that ends this. */
export async function beginReloadLoop(nodes: readonly LabNode[]): Promise<() => Promise<void>> {
  const loop = 'while sleep 0.5; do systemctl daemon-reload; done';
  await Promise.all(nodes.map((node) => node.run(['systemd-run', '--collect', `--unit=${unit}`, 'sh', '-c', loop])));
  return async () => {
    const powered = nodes.filter((node) => node.hasPower());
    await Promise.all(powered.map((node) => node.exec(['systemctl', 'stop', unit])));
  };
}
