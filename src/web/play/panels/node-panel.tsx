import { getOwn } from '../../../node/wire/get-own.ts';
import { stringifyForDisplay } from '../../../diagram/display-json.ts';
import type { PageChart } from '../../../diagram/page-chart.ts';
import type { Frame } from '../../../harness/player/frame.ts';
import { NodeDetailsPanel } from '../../shared/statechart/node-details.tsx';
import type { Player } from '../use-player.ts';

/** The statecharts of a node and its child actors, by machine ID. */
export type ChartsByMachineId = Readonly<Record<string, PageChart>>;

interface NodePanelProps {
  id: string;
  player: Player;
  charts: ChartsByMachineId;
  onClose: () => void;
}

/** Shows a node's statecharts and context, and highlights the changes from the last step. */
export function NodePanel({ id, player, charts, onClose }: NodePanelProps) {
  const [before = [], currentActors = []] = [player.frames.at(-2), player.frame].map((frame) =>
    getNodeActors(frame, id).filter(({ machine }) => getOwn(charts, machine)),
  );
  const actors = currentActors.map(({ path, name, machine, value, context }) => {
    const previousActor = before.find((actor) => actor.path === path);
    return {
      key: path,
      name,
      layout: charts[machine],
      value,
      context: toPlainJson(context),
      before: toPlainJson(previousActor?.context),
    };
  });
  const [layout] = Object.values(charts);
  const killedNodePlaceholder = {
    key: '',
    name: '',
    layout,
    value: undefined,
    context: undefined,
    before: undefined,
  };
  return (
    <NodeDetailsPanel
      id={id}
      actors={actors.length > 0 ? actors : [killedNodePlaceholder]}
      onClose={onClose}
    />
  );
}

const getNodeActors = (frame: Frame | undefined, id: string) =>
  frame?.nodes.find((node) => node.id === id)?.actors ?? [];

/** Converts a context to plain JSON data. Returns `undefined` if there is no context. */
const toPlainJson = (context: unknown) => context && JSON.parse(stringifyForDisplay(context));
