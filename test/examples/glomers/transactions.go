// Gossip Glomers 6a through 6c. Replace the starter's `handle` function with this code.

var registers = map[any]any{}

func (n *Node) handle(message Message) {
	switch body := message.Body; body["type"] {
	case "txn":
		results := n.apply(body["txn"].([]any))
		n.reply(message, Body{"type": "txn_ok", "txn": results})
		for _, node := range n.ids {
			if node != n.id {
				go n.replicate(node.(string), results)
			}
		}
	case "replicate":
		n.apply(body["txn"].([]any))
		n.reply(message, Body{"type": "replicate_ok"})
	}
}

// apply runs a transaction atomically, so no other transaction sees a partial result.
func (n *Node) apply(txn []any) []any {
	n.mu.Lock()
	defer n.mu.Unlock()
	results := []any{}
	for _, operation := range txn {
		kind, key := operation.([]any)[0], operation.([]any)[1]
		if kind == "w" {
			registers[key] = operation.([]any)[2]
		}
		results = append(results, []any{kind, key, registers[key]})
	}
	return results
}

func (n *Node) replicate(node string, txn []any) {
	for n.rpc(node, Body{"type": "replicate", "txn": txn}) == nil {
	}
}
