// Command delay is a slow link for benchmarks: `delay DEVICE TIME`. Each IPv4 packet that is routed to the TUN device
// returns after that time, with its two addresses swapped. So a connection to any address behind the device reaches this
// computer. Unlike a TCP proxy, it leaves the windows and socket buffers of both ends in effect.
//
// With `delay -forward DEVICE TIME`, the addresses stay, so that the kernel can forward the packet to its destination.
package main

import (
	"flag"
	"log"
	"os"
	"slices"
	"time"

	"golang.org/x/sys/unix"
)

const (
	headerBytes = 20
	// More packets than the largest TCP windows have, so that the link never limits the rate.
	capacity = 1 << 16
)

type packet struct {
	bytes []byte
	due   time.Time
}

func main() {
	forward := flag.Bool("forward", false, "keep the addresses of packets")
	flag.Parse()
	if flag.NArg() != 2 {
		log.Fatal("usage: delay [-forward] DEVICE TIME")
	}
	delay, err := time.ParseDuration(flag.Arg(1))
	if err != nil {
		log.Fatal(err)
	}
	device, err := open(flag.Arg(0))
	if err != nil {
		log.Fatalf("open %s: %v", flag.Arg(0), err)
	}
	copyOf := swapped
	if *forward {
		copyOf = slices.Clone[[]byte]
	}
	link := make(chan packet, capacity)
	go deliver(device, link)
	log.Fatal(receive(device, delay, copyOf, link))
}

func open(name string) (*os.File, error) {
	descriptor, err := unix.Open("/dev/net/tun", unix.O_RDWR, 0)
	if err != nil {
		return nil, err
	}
	request, err := unix.NewIfreq(name)
	if err != nil {
		return nil, err
	}
	request.SetUint16(unix.IFF_TUN | unix.IFF_NO_PI)
	return os.NewFile(uintptr(descriptor), name), unix.IoctlIfreq(descriptor, unix.TUNSETIFF, request)
}

func receive(device *os.File, delay time.Duration, copyOf func([]byte) []byte, link chan<- packet) error {
	buffer := make([]byte, 1<<16)
	for {
		size, err := device.Read(buffer)
		if err != nil {
			return err
		}
		if size >= headerBytes && buffer[0]>>4 == 4 {
			link <- packet{copyOf(buffer[:size]), time.Now().Add(delay)}
		}
	}
}

// swapped exchanges source and destination. The checksums stay right, because they are sums.
func swapped(original []byte) []byte {
	bytes := slices.Clone(original)
	copy(bytes[12:16], original[16:20])
	copy(bytes[16:20], original[12:16])
	return bytes
}

func deliver(device *os.File, link <-chan packet) {
	for next := range link {
		time.Sleep(time.Until(next.due))
		if _, err := device.Write(next.bytes); err != nil {
			log.Fatal(err)
		}
	}
}
