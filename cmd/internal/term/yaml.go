package term

import (
	"bytes"
	"encoding/json"
	"fmt"
	"regexp"

	"go.yaml.in/yaml/v4"
)

// yamlOf converts a JSON document to YAML with the same order of keys.
func yamlOf(document []byte) ([]byte, error) {
	tokens := json.NewDecoder(bytes.NewReader(document))
	tokens.UseNumber() // a float64 would round 64-bit integers
	root, err := yamlNode(tokens)
	var out []byte
	if err == nil {
		out, err = yaml.Dump(root, yaml.WithCompactSeqIndent(false), yaml.WithLineWidth(-1))
	}
	if err != nil {
		return nil, fmt.Errorf("output as YAML: %w", err)
	}
	return out, nil
}

// plainKey matches keys such as node_id, which need no quotes unless they are a yamlWord.
// yamlWord matches what YAML 1.1 reads as a boolean or as null.
var (
	plainKey = regexp.MustCompile(`^[A-Za-z_][\w./-]*$`)
	yamlWord = regexp.MustCompile(`(?i)^(y|n|yes|no|on|off|true|false|null)$`)
)

// yamlNode reads the next JSON value. Strings are quoted, so that no version of YAML reads
// "no" as a boolean or "007" as a number.
func yamlNode(tokens *json.Decoder) (*yaml.Node, error) {
	token, err := tokens.Token()
	if err != nil {
		return nil, err
	}
	switch token := token.(type) {
	case nil:
		return &yaml.Node{Kind: yaml.ScalarNode, Value: "null"}, nil
	case string:
		return &yaml.Node{Kind: yaml.ScalarNode, Style: yaml.DoubleQuotedStyle, Value: token}, nil
	case bool, json.Number:
		return &yaml.Node{Kind: yaml.ScalarNode, Value: fmt.Sprint(token)}, nil
	}
	node := &yaml.Node{Kind: yaml.SequenceNode}
	if token == json.Delim('{') {
		node.Kind = yaml.MappingNode
	}
	for tokens.More() {
		child, err := yamlNode(tokens)
		if err != nil {
			return nil, err
		}
		isKey := node.Kind == yaml.MappingNode && len(node.Content)%2 == 0
		if isKey && plainKey.MatchString(child.Value) && !yamlWord.MatchString(child.Value) {
			child.Style = 0
		}
		node.Content = append(node.Content, child)
	}
	_, err = tokens.Token() // the closing bracket
	return node, err
}
