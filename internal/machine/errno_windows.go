package machine

import (
	"syscall"

	"golang.org/x/sys/windows"
)

func equivalents(errno syscall.Errno) []syscall.Errno {
	switch errno {
	case syscall.EADDRINUSE: // Windows denies access to ports that another process or Hyper-V has reserved
		return []syscall.Errno{windows.WSAEADDRINUSE, windows.WSAEACCES}
	case syscall.EADDRNOTAVAIL:
		return []syscall.Errno{windows.WSAEADDRNOTAVAIL}
	case syscall.ECONNREFUSED:
		return []syscall.Errno{windows.WSAECONNREFUSED, windows.ERROR_CONNECTION_REFUSED}
	case syscall.ECONNRESET:
		return []syscall.Errno{windows.WSAECONNRESET, windows.WSAECONNABORTED, windows.ERROR_NETNAME_DELETED}
	case syscall.EAGAIN: // of a lock
		return []syscall.Errno{windows.ERROR_SHARING_VIOLATION, windows.ERROR_LOCK_VIOLATION}
	case syscall.ENOSPC:
		return []syscall.Errno{windows.ERROR_DISK_FULL, windows.ERROR_HANDLE_DISK_FULL}
	case syscall.EDQUOT:
		return []syscall.Errno{windows.ERROR_DISK_QUOTA_EXCEEDED}
	case syscall.EROFS:
		return []syscall.Errno{windows.ERROR_WRITE_PROTECT}
	case syscall.EIO:
		return []syscall.Errno{
			windows.ERROR_CRC, windows.ERROR_SECTOR_NOT_FOUND, windows.ERROR_READ_FAULT,
			windows.ERROR_IO_DEVICE, windows.ERROR_FILE_CORRUPT,
		}
	case syscall.EMFILE:
		return []syscall.Errno{windows.WSAEMFILE, windows.ERROR_TOO_MANY_OPEN_FILES}
	case syscall.ENOTDIR:
		return []syscall.Errno{windows.ERROR_DIRECTORY}
	}
	return nil
}
