import type { ComponentChildren } from 'preact';
import { useCallback, useEffect, useMemo, useRef, useState } from 'preact/hooks';
import { getMessageTypeColor, useTheme } from '../theme.ts';
import { toggleSetItem } from '../toggle-set-item.ts';
import { useSize } from '../use-size.ts';
import { arrangeLanes } from './lanes.ts';
import { isClientMessage, type DiagramMessage } from './message-table.ts';
import { SpaceTimeDiagram, type SpaceTimeProps } from './space-time-diagram.tsx';

interface MessageBrowserProps extends Omit<SpaceTimeProps, 'lanes' | 'onPick' | 'heightToFill'> {
  nodes: readonly string[];
  /** Whether client messages are initially shown. */
  showsClientsInitially?: boolean;
  /** Client messages appear when this becomes `true`. */
  needsClients?: boolean;
  /** The nodes whose messages are shown. An empty set shows all nodes. */
  picked: ReadonlySet<string>;
  onPick: (picked: ReadonlySet<string>) => void;
  /** Additional filter controls. */
  controls?: ComponentChildren;
  /** Whether the diagram fills the height of its container. */
  fillsContainer?: boolean;
}

/**
 * Renders a space-time diagram with controls that filter messages by type and node and that toggle
 * client messages.
 */
export function MessageBrowser(props: MessageBrowserProps) {
  const { nodes, showsClientsInitially = false, picked, onPick, controls, fillsContainer } = props;
  const { table, range, revision, isVisible, needsClients = false } = props;
  const diagram = useRef<HTMLDivElement>(null);
  const { height } = useSize(diagram);
  const theme = useTheme();
  const [hiddenTypes, setHiddenTypes] = useState<ReadonlySet<string>>(new Set());
  const [hasClients, setHasClients] = useState(showsClientsInitially);
  useEffect(() => setHasClients((has) => has || needsClients), [needsClients]);
  const lanes = useMemo(
    () => arrangeLanes(table, nodes, hasClients),
    [table, nodes.length, hasClients, hasClients ? revision : table.endpoints.size],
  );
  const passesFilters = useCallback(
    (message: DiagramMessage) =>
      !hiddenTypes.has(message.type) &&
      (hasClients || !isClientMessage(message)) &&
      (picked.size === 0 || picked.has(message.src) || picked.has(message.dest)) &&
      isVisible(message),
    [hiddenTypes, hasClients, picked, isVisible],
  );
  const inView = [...table.getInFlight(range.from, range.to)];
  return (
    <div class="messages">
      <div class="buttons filters" role="group" aria-label="Message filters">
        {table.types.map(
          ({ name, count, isBetweenNodes }, index) =>
            count > 0 &&
            (hasClients || isBetweenNodes) && (
              <button
                key={name}
                type="button"
                class="type"
                aria-pressed={!hiddenTypes.has(name)}
                onClick={() => setHiddenTypes(toggleSetItem(hiddenTypes, name))}
              >
                <i class="swatch" style={{ background: getMessageTypeColor(theme, index) }} />
                {name} <span class="muted">{count}</span>
              </button>
            ),
        )}
        {table.types.some(({ count, isBetweenNodes }) => count > 0 && !isBetweenNodes) && (
          <label>
            <input
              type="checkbox"
              checked={hasClients}
              onChange={() => setHasClients(!hasClients)}
            />{' '}
            clients
          </label>
        )}
        {picked.size > 0 && (
          <button type="button" onClick={() => onPick(new Set())}>
            Only {[...picked].join(', ')} ×
          </button>
        )}
        {controls}
        <span class="muted">
          <output>{inView.filter(passesFilters).length}</output> of {inView.length} in view,{' '}
          {table.list.length} total
        </span>
      </div>
      <div class="diagram" ref={diagram}>
        <SpaceTimeDiagram
          {...props}
          lanes={lanes}
          isVisible={passesFilters}
          {...(fillsContainer && { heightToFill: height })}
          onPick={(node) => onPick(toggleSetItem(picked, node))}
        />
      </div>
    </div>
  );
}
