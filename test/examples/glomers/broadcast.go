// Gossip Glomers 3a through 3d. Replace the starter's `handle` function with this code.

var values = map[any]bool{}

func (n *Node) handle(message Message) {
	switch body := message.Body; body["type"] {
	case "broadcast":
		n.store(body["message"])
		n.reply(message, Body{"type": "broadcast_ok"})
		for _, node := range n.ids {
			if node != n.id {
				go n.replicate(node.(string), body["message"])
			}
		}
	case "replicate":
		n.store(body["value"])
		n.reply(message, Body{"type": "replicate_ok"})
	case "read":
		messages := []any{}
		n.mu.Lock()
		for value := range values {
			messages = append(messages, value)
		}
		n.mu.Unlock()
		n.reply(message, Body{"type": "read_ok", "messages": messages})
	case "topology":
		n.reply(message, Body{"type": "topology_ok"})
	}
}

func (n *Node) store(value any) {
	n.mu.Lock()
	defer n.mu.Unlock()
	values[value] = true
}

// replicate sends a value to a node, and retries until the node acknowledges it.
func (n *Node) replicate(node string, value any) {
	for n.rpc(node, Body{"type": "replicate", "value": value}) == nil {
		log.Printf("%s timed out, retrying", node)
	}
}
