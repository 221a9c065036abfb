// Calls the generated methods by name. ../driver.ts describes the lines that it reads and writes.
package main

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"encoding/json"
	"fmt"
	"net/http"
	"os"
	"reflect"
	"strings"
	"sync"

	"driver/api"
)

type connection struct{ URL, BIC, TLS string }

type call struct {
	ID         int
	Connection connection
	Operation  string
	Parameters map[string]any
	Path       []string
}

type result struct {
	Status int    `json:"status"`
	Type   string `json:"type"`
	Value  any    `json:"value"`
}

func main() {
	clients := map[connection]*api.ClientWithResponses{}
	input := json.NewDecoder(os.Stdin)
	var outputLock sync.Mutex
	for {
		var next call
		if input.Decode(&next) != nil {
			return
		}
		if clients[next.Connection] == nil {
			clients[next.Connection] = connect(next.Connection)
		}
		client := clients[next.Connection]
		go func() {
			line := must(json.Marshal([]any{next.ID, invoke(client, next)}))
			outputLock.Lock()
			defer outputLock.Unlock()
			fmt.Printf("%s\n", line)
		}()
	}
}

func connect(to connection) *api.ClientWithResponses {
	transport := &http.Transport{}
	if to.TLS != "" {
		authorities := x509.NewCertPool()
		authorities.AppendCertsFromPEM(must(os.ReadFile(to.TLS + "/ca.crt")))
		certificate := must(tls.LoadX509KeyPair(to.TLS+"/tls.crt", to.TLS+"/tls.key"))
		transport.TLSClientConfig = &tls.Config{RootCAs: authorities, Certificates: []tls.Certificate{certificate}}
	}
	nameBank := api.WithRequestEditorFn(func(_ context.Context, request *http.Request) error {
		request.Header.Set("x-institution", to.BIC)
		return nil
	})
	return must(api.NewClientWithResponses(to.URL, api.WithHTTPClient(&http.Client{Transport: transport}), nameBank))
}

// A generated method takes a context, the path's parameters, a struct of any others, and any body with its type.
func invoke(client *api.ClientWithResponses, call call) result {
	name := strings.ToUpper(call.Operation[:1]) + call.Operation[1:]
	body, hasBody := call.Parameters["body"].(string)
	mediaType := "application/xml"
	if fields, isJSON := call.Parameters[call.Operation+"Request"]; isJSON {
		body, hasBody, mediaType = string(must(json.Marshal(fields))), true, "application/json"
	}
	if hasBody {
		name += "WithBody"
	}
	method := reflect.ValueOf(client).MethodByName(name + "WithResponse")
	if !method.IsValid() {
		return result{0, "failure", "there is no method " + name}
	}
	arguments := []reflect.Value{reflect.ValueOf(context.Background())}
	for _, value := range call.Path {
		arguments = append(arguments, reflect.ValueOf(value).Convert(method.Type().In(len(arguments))))
	}
	if next := method.Type().In(len(arguments)); next.Kind() == reflect.Pointer {
		others := reflect.New(next.Elem())
		if err := json.Unmarshal(must(json.Marshal(call.Parameters)), others.Interface()); err != nil {
			panic(err)
		}
		arguments = append(arguments, others)
	}
	if hasBody {
		arguments = append(arguments, reflect.ValueOf(mediaType), reflect.ValueOf(strings.NewReader(body)))
	}
	returned := method.Call(arguments)
	if err, failed := returned[1].Interface().(error); failed {
		return result{0, "failure", err.Error()}
	}
	return describe(returned[0].Elem())
}

// A response has a field for each status with JSON, such as JSON200. XML has to be taken from Body.
func describe(response reflect.Value) result {
	status := response.FieldByName("HTTPResponse").Interface().(*http.Response).StatusCode
	for field, value := range response.Fields() {
		if strings.Contains(field.Name, "JSON") && !value.IsNil() {
			return result{status, value.Elem().Type().Name(), declaredFields(value)}
		}
	}
	return result{status, "bytes", response.FieldByName("Body").Bytes()}
}

func declaredFields(value reflect.Value) any {
	switch {
	case value.Kind() == reflect.Pointer && !value.IsNil():
		return declaredFields(value.Elem())
	case value.Kind() == reflect.Slice:
		items := []any{}
		for index := range value.Len() {
			items = append(items, declaredFields(value.Index(index)))
		}
		return items
	case value.Kind() == reflect.Struct && value.FieldByName("AdditionalProperties").IsValid():
		fields := map[string]any{}
		for field, content := range value.Fields() {
			if name, _, _ := strings.Cut(field.Tag.Get("json"), ","); name != "-" {
				fields[name] = declaredFields(content)
			}
		}
		return fields
	}
	return value.Interface()
}

func must[T any](value T, err error) T {
	if err != nil {
		panic(err)
	}
	return value
}
